import { OffsetsState as Original } from "../../../broker/groups/offsets/offsets-state.ts";

export class OffsetsState extends Original {
  constructor() {
    super();
    this.staged.add = (_producerId, key, value) => this.put(key, value, value.place);
  }
}
