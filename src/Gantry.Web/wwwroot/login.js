// The login is a plain form, so that a visitor need not download the application to use it.
{
    const instantiate = id => document.getElementById(id).content.firstElementChild.cloneNode(true);

    // The fragment of an address is never sent to a server, and so appears in no log.
    const printedCode = location.hash.startsWith('#code=') ? location.hash.slice('#code='.length) : undefined;

    function createPage(isFirstUser) {
        const page = instantiate('login');
        const isNeeded = { known: !isFirstUser, first: isFirstUser, code: isFirstUser && !printedCode };
        for (const part of page.querySelectorAll('[data-only]')) {
            if (!isNeeded[part.dataset.only]) part.remove();
        }
        return page;
    }

    async function offerSignOn(button) {
        const methods = await fetch('v1/login/methods').then(answer => answer.json()).catch(() => undefined);
        button.hidden = !methods?.sso;
        button.addEventListener('click', () => location.assign('v1/login/sso'));
    }

    /** Sends a LoginRequest. Returns the ApiProblem, or nothing if the browser now has a session. */
    async function send(form, isFirstUser) {
        const { user, password, repetition = password, otp, code = printedCode } = Object.fromEntries(new FormData(form));
        if (repetition !== password) return { detail: 'The two passwords differ.' };
        // Users also paste the whole address.
        const request = { user: user.trim(), password, otp, code: isFirstUser ? code.split('=').pop().trim() : undefined, browser: true };
        try {
            const answer = await fetch('v1/login', { method: 'POST', headers: { 'content-type': 'application/json' }, body: JSON.stringify(request) });
            return answer.ok ? undefined : await answer.json();
        } catch {
            return { detail: 'The server does not answer. Try again.' };
        }
    }

    function show(form, problem) {
        const alert = form.querySelector('[role=alert]');
        const needsOtp = problem.code === 'otp_required' && !form.elements.otp;
        alert.hidden = needsOtp;
        alert.textContent = problem.detail;
        if (!needsOtp) return;
        alert.before(instantiate('otp'));
        form.elements.otp.focus();
    }

    /** Shows the form in place of the application until the user has logged in. */
    globalThis.logIn = async isFirstUser => {
        const [app, page] = [document.getElementById('app'), createPage(isFirstUser)];
        const form = page.querySelector('form');
        app.replaceWith(page);
        form.elements[0].focus();
        offerSignOn(page.querySelector('.sign-on'));

        await new Promise(done => form.addEventListener('submit', async event => {
            event.preventDefault();
            const button = form.querySelector('button');
            button.disabled = true;
            const problem = await send(form, isFirstUser);
            button.disabled = false;
            if (problem) show(form, problem);
            else done();
        }));

        if (printedCode) history.replaceState(null, '', location.pathname + location.search);
        page.replaceWith(app);
    };
}
