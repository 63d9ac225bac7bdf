/** What clients experience while no controller can act. */
export const CONTROLLER_OUTAGE_EFFECT =
  "brokers keep serving, but no leader or ISR can change: if a broker fails or restarts, the partitions that it " +
  "leads are unavailable, and acks=all writes fail wherever it is in the ISR";
