/** A Cluster, Topic or User. Its JSON is also valid as a file for `tidemark up -f`. */
export const customResource = <Metadata extends object, Spec>(kind: string, metadata: Metadata, spec: Spec) => ({
  apiVersion: "tidemark.dev/v1alpha1",
  kind,
  metadata,
  spec,
});
