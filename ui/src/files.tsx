// Uploaded files: shown in the cells of a table, and looked at in a dialog.
//
// Whoever uploads chooses the bytes, and an address of a blob has the origin of this page. So a blob
// gets one of the types below, whatever its row or the server says.
import {useEffect, useState} from 'preact/hooks';
import {Dialog, Problem, useAction} from './parts';
import {db, messageOf} from './server';

export interface FileRef {
  id: string;
  sub: string;
  name: string;
  size: number;
  mime: string;
}

/** Whose files they are; no `owner`: those of who is logged in. */
export interface Place {
  schema: string;
  table: string;
  owner: string;
}

const MOST_THUMBNAIL = 2 << 20, MOST_SHOWN = 32 << 20, MOST_TEXT = 64 << 10;  // bytes

/** Null: the cell is other text. */
export function fileRefOf(cell: unknown): FileRef | null {
  try {
    const ref = JSON.parse(String(cell));
    const good = [ref.id, ref.sub, ref.name, ref.mime].every(part => typeof part === 'string') && typeof ref.size === 'number'
      && /^\d+$/.test(ref.id) && /^f\d{4}$/.test(ref.sub);
    return good ? ref : null;
  } catch {
    return null;
  }
}

type Kind = 'image' | 'svg' | 'pdf' | 'text';

function kindOf({mime, name}: FileRef): Kind | undefined {
  const is = (type: RegExp, extension: RegExp) => type.test(mime) || extension.test(name);
  if (is(/^image\/svg/i, /\.svg$/i)) return 'svg';
  if (is(/^image\//i, /\.(png|jpe?g|gif|webp|avif|bmp)$/i)) return 'image';
  if (is(/^application\/pdf/i, /\.pdf$/i)) return 'pdf';
  if (is(/^text\/|^application\/(json|xml)/i, /\.(txt|md|csv|json|log|html?|xml)$/i)) return 'text';
}

/** Its first `most` bytes, or all. A cell may lie about the size. */
async function download({schema, table, owner}: Place, ref: FileRef, most?: number, signal?: AbortSignal) {
  const headers = most ? {range: `bytes=0-${most - 1}`} : undefined;
  try {
    return await (await db.file([schema, table], ref, {user: owner, signal, headers})).blob();
  } catch (error) {
    if ((error as {status?: number}).status === 416) return new Blob();  // an empty file has no first byte
    throw error;
  }
}

const addressOf = (blob: Blob, type = 'application/octet-stream') => URL.createObjectURL(blob.slice(0, blob.size, type));

/** A browser knows a picture by its bytes, but SVG by its type alone. A data address has no origin. */
const svgAddress = async (blob: Blob) => `data:image/svg+xml,${encodeURIComponent(await blob.text())}`;

/** [content, problem]: an address for what is shown as `kind`, or the text itself. No `kind`: nothing is fetched. */
function useContent(place: Place, ref: FileRef, kind: Kind | undefined, most: number) {
  const [state, setState] = useState(['', '']);
  useEffect(() => {
    setState(['', '']);
    if (!kind) return;
    const ended = new AbortController();
    let address = '';
    download(place, ref, most, ended.signal)
      .then(blob => kind === 'text' ? blob.text() : kind === 'svg' ? svgAddress(blob)
        : address = addressOf(blob, kind === 'pdf' ? 'application/pdf' : undefined))
      .then(content => [content, ''], error => ['', messageOf(error)])
      .then(next => ended.signal.aborted ? URL.revokeObjectURL(address) : setState(next));
    return () => {
      ended.abort();
      URL.revokeObjectURL(address);
    };
  }, [place.owner, ref.id, ref.sub, kind]);
  return state;
}

const sizeText = (bytes: number) => bytes < 1024 ? `${bytes} B` : bytes < 1 << 20 ? `${(bytes / 1024).toFixed(1)} KiB` : `${(bytes / (1 << 20)).toFixed(1)} MiB`;

export function FileCell({place, file, open}: {place: Place; file: FileRef; open: () => void}) {
  const kind = kindOf(file);
  const small = (kind === 'image' || kind === 'svg') && file.size <= MOST_THUMBNAIL;
  const [picture] = useContent(place, file, small ? kind : undefined, MOST_THUMBNAIL);
  return (
    <button type="button" class="file" onClick={open}>
      {picture && <img src={picture} alt="" />}{file.name.slice(0, 80)} <small>{sizeText(file.size)}</small>
    </button>
  );
}

export function FileDialog({place, file, close}: {place: Place; file: FileRef; close: () => void}) {
  const kind = kindOf(file);
  const shown = kind === 'text' || file.size <= MOST_SHOWN ? kind : undefined;
  const [content, problem] = useContent(place, file, shown, kind === 'text' ? MOST_TEXT : MOST_SHOWN);
  const [save, saving, saveProblem] = useAction(async () => {
    const link = Object.assign(document.createElement('a'), {href: addressOf(await download(place, file)), download: file.name});
    link.click();
    URL.revokeObjectURL(link.href);
  });
  return (
    <Dialog title={file.name} close={close}>
      <p>{file.mime}, {sizeText(file.size)}{kind === 'text' && file.size > MOST_TEXT && '; this is its beginning'}</p>
      {content && (kind === 'text' ? <pre tabIndex={0}>{content}</pre>
        : kind === 'pdf' ? <iframe src={content} title={file.name} /> : <img src={content} alt={file.name} />)}
      <Problem text={problem || saveProblem} />
      <p class="buttons">
        <button type="button" disabled={saving} onClick={save}>Download</button>
        <button type="button" onClick={close}>Close</button>
      </p>
    </Dialog>
  );
}
