// The content security policy refuses inline styles, so that no text can bring any with it. Blazor and the terminal set theirs
// from scripts, but in ways that count as inline: here they are turned into ways that do not.
{
    const { nonce } = document.currentScript;
    const { createElement } = Document.prototype;
    const { setAttribute } = Element.prototype;
    Document.prototype.createElement = function (name, options) {
        const element = createElement.call(this, name, options);
        if (name === 'style') element.nonce = nonce;
        return element;
    };
    Element.prototype.setAttribute = function (name, value) {
        if (name === 'style') this.style.cssText = value;
        else setAttribute.call(this, name, value);
    };
}

// boot.js loads the page again when a file is missing. It cannot do so when it is that file itself.
addEventListener('error', event => {
    if (event.target.src?.endsWith('/boot.js')) setTimeout(() => location.reload(), 300);
}, { capture: true });

const systemTheme = matchMedia('(prefers-color-scheme: dark)');
const isDark = () => gantry.appearance() === 'system' ? systemTheme.matches : gantry.appearance() === 'dark';

const showTheme = () => document.documentElement.toggleAttribute('data-dark', isDark());
systemTheme.addEventListener('change', showTheme);

// A double click acts once, also if the first has already ended, or has opened a dialog under the pointer.
addEventListener('click', event => {
    if (event.detail < 2 || !event.target.closest('button.button')) return;
    event.preventDefault();
    event.stopPropagation();
}, { capture: true });

// The terminal takes every key, Tab too: without a mouse, nobody could leave it.
addEventListener('keydown', event => {
    if (event.key === 'Tab' && event.shiftKey && event.target.closest('.terminal')) event.stopPropagation();
}, { capture: true });

// What pages need of the browser and Blazor does not offer.
globalThis.gantry = {
    appearance: () => localStorage.getItem('appearance') ?? 'system',
    chooseAppearance(appearance) {
        localStorage.setItem('appearance', appearance);
        showTheme();
    },
    minutesAheadOfUtc: milliseconds => -new Date(milliseconds).getTimezoneOffset(),

    /** Opens a dialog. Blazor removes it without closing it, so the browser would not give the focus back. */
    showModal(dialog) {
        const opener = document.activeElement;
        dialog.showModal();
        const observer = new MutationObserver(() => {
            if (dialog.isConnected) return;
            observer.disconnect();
            if (document.activeElement === document.body) opener.focus();
        });
        observer.observe(document.body, { childList: true, subtree: true });
    },
    isAtEnd: element => element.scrollHeight - element.scrollTop - element.clientHeight < 60,
    scrollToEnd: element => requestAnimationFrame(() => element.scrollTop = element.scrollHeight),

    /** Imports a module, with retries. Each has another address, because browsers remember that a module has failed. */
    async importModule(uri) {
        for (let tries = 1; ; tries++) {
            try {
                await import(tries === 1 ? uri : `${uri}?retry=${Date.now()}`);
                return;
            } catch (failure) {
                if (tries === 5) throw failure;
                await new Promise(done => setTimeout(done, 300));
            }
        }
    },

    save(name, text) {
        const link = document.createElement('a');
        link.href = URL.createObjectURL(new Blob([text], { type: 'text/plain' }));
        link.download = name;
        link.click();
        URL.revokeObjectURL(link.href);
    },

    /** How many characters of the terminal's font fit into an element: columns, rows. */
    cells(element) {
        const probe = document.createElement('span');
        probe.textContent = 'M'.repeat(100);
        probe.className = 'terminal-probe';
        element.append(probe);
        const { width, height } = probe.getBoundingClientRect();
        probe.remove();
        return [Math.max(20, Math.floor((element.clientWidth - 32) / (width / 100))), Math.max(8, Math.floor((element.clientHeight - 16) / height))];
    },

    /** Tells a terminal its new columns and rows, as long as its element is on the page. */
    onResize(element, terminal) {
        const observer = new ResizeObserver(() => element.isConnected ? terminal.invokeMethodAsync('ResizeAsync', ...gantry.cells(element)) : observer.disconnect());
        observer.observe(element);
    },

    /** A new line begins where the one before did, and two spaces further after a colon. */
    keepIndent(source) {
        source.addEventListener('keydown', event => {
            if (event.key !== 'Enter' || event.isComposing || event.ctrlKey || event.metaKey) return;
            event.preventDefault();
            const line = source.value.slice(0, source.selectionStart).split('\n').pop();
            const indent = line.match(/^\s*/)[0] + (/:\s*$/.test(line) ? '  ' : '');
            // Unlike setRangeText, this keeps the history for undo.
            document.execCommand('insertText', false, '\n' + indent);
        });
    },

    /** Calls the page for Ctrl K or ⌘K, wherever the focus is. */
    listen(page) {
        addEventListener('keydown', event => {
            if ((event.ctrlKey || event.metaKey) && event.key === 'k') {
                event.preventDefault();
                page.invokeMethodAsync('OpenSearch');
            }
        });
    },
};

showTheme();

// Lists have thousands of times: the exact one is only written where the reader asks for it.
addEventListener('pointerover', event => {
    const time = event.target.closest?.('time');
    if (time) time.title = new Date(time.dateTime).toLocaleString(undefined, { dateStyle: 'medium', timeStyle: 'long' });
});

// The map marks a service wherever it runs. Not in C#, which would render every block again at each move of the pointer.
for (const type of ['pointerover', 'focusin', 'focusout']) {
    addEventListener(type, event => {
        const services = type === 'focusout' ? [] : event.target.closest?.('.map-task')?.dataset.services.split(' ') ?? [];
        for (const block of document.querySelectorAll('.map-task')) {
            block.toggleAttribute('data-same', services.length === 1 && block.dataset.services.includes(services[0]));
        }
    });
}
