export const nodeProblem: string | null;
