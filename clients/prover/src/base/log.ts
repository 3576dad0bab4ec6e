/** Servers choose parts of the text, so it stays one printable line. */
export const printable = (text: string): string => text.replace(/[^ -~]/g, '?').slice(0, 1000);

const line = (level: string, text: string): string => `${new Date().toISOString()} ${level} ${printable(text)}`;

export const info = (text: string): void => console.log(line('info', text));
export const warn = (text: string): void => console.error(line('warn', text));
