/** The value of a lower-case hexadecimal digit, by its character code. −1 for other characters. */
export const digitValue = (code: number): number => {
  if (code >= 48 && code <= 57) return code - 48;
  return code >= 97 && code <= 102 ? code - 87 : -1;
};
