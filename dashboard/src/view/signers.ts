import { html, nothing } from 'lit-html';
import type { ChunkDetail } from '../api/types.js';
import { addressLink, type View } from './parts.js';

/** Who is in a chunk's certificate, and who is not. */
export function signers({ members }: ChunkDetail): View {
  if (members.length === 0) {
    return html`<p class="empty">This gateway has no certificate of the chunk.</p>`;
  }
  const group = (title: string, hasSigned: boolean) => {
    const found = members.filter(({ attendance }) => (attendance === 'sent') === hasSigned);
    return found.length === 0 ? nothing : html`<h3>${title} (${found.length} of ${members.length})</h3>
      <ul class="hashes signers" aria-label=${title}>${
        found.map(({ member }) => html`<li>${addressLink(member)}</li>`)}</ul>`;
  };
  return html`${group('Signed', true)}${group('Not in the certificate', false)}
    <p class="note">A certificate is made as soon as a quorum has signed, so other members may have signed later.</p>`;
}
