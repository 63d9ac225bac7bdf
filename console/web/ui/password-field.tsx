import type { VNode } from "preact";
import { Field } from "./fields.tsx";

interface PasswordFieldProps {
  readonly label: string;
  readonly value: string;
  readonly onChange: (value: string) => void;
}

/** For a secret that is being set, which a password manager must not fill with the user's own password. */
export function PasswordField({ label, value, onChange }: PasswordFieldProps): VNode {
  return (
    <Field label={label}>
      {(control) => (
        <input
          {...control}
          type="password"
          autocomplete="new-password"
          required
          value={value}
          onInput={(event) => onChange(event.currentTarget.value)}
        />
      )}
    </Field>
  );
}
