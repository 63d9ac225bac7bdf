export class DisabledBackup {
  async neededAmong(): Promise<Set<string>> {
    return new Set();
  }
}
