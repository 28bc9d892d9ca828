using Gantry.Web.Client;
using MudBlazor;

namespace Gantry.Web.Parts;

/// <summary>Makes the changes that a user asks for, and says what happened, with the command that does the same.</summary>
public sealed class ButtonActionRunner(ISnackbar toasts, IDialogService dialogs, GantryApiClient api)
{
    /// <summary>A refusal is a sentence or two, with what to do instead.</summary>
    private const int RefusalMilliseconds = 15_000;

    private Snackbar? _done;

    /// <param name="done">What happened, in a few words.</param>
    /// <param name="command">What does the same.</param>
    /// <returns>Whether the server accepted it; if not, the user was told why.</returns>
    public async Task<bool> RunAsync(string done, string command, Func<Task> change)
    {
        try
        {
            await change();
            Say(done, command, Severity.Normal);
            return true;
        }
        catch (ApiException refused)
        {
            Refuse(refused.Message);
            return false;
        }
    }

    /// <summary>Asks first, and names what will be gone.</summary>
    /// <inheritdoc cref="RunAsync"/>
    public async Task<bool> ConfirmAsync(ConfirmationDialogContent confirmation, string done, Func<Task> change)
    {
        var asked = await dialogs.ShowAsync<ConfirmationDialog>(
            confirmation.Title,
            new DialogParameters<ConfirmationDialog> { { d => d.Confirmation, confirmation } },
            new DialogOptions { MaxWidth = MaxWidth.ExtraSmall, FullWidth = true, CloseOnEscapeKey = true });
        return await asked.Result is { Canceled: false } && await RunAsync(done, confirmation.Command, change);
    }

    /// <summary>Deploys an earlier revision of a stack.</summary>
    /// <param name="runsJobs">Also runs its <c>pre_deploy</c> commands and other one-time jobs.</param>
    public Task RollBackAsync(string stack, int revision, bool runsJobs = false) => RunAsync(
        $"Rolling {stack} back to revision {revision}.",
        $"gantry stack rollback {stack} {revision}{(runsJobs ? " --run-jobs" : "")}",
        () => api.SendAsync(HttpMethod.Post, $"v1/stacks/{stack}/rollback?revision={revision}{(runsJobs ? "&runJobs=true" : "")}"));

    /// <summary>Says why something that the user asked for does not happen.</summary>
    public void Refuse(string reason) => Say(reason, command: null, Severity.Error);

    /// <summary>A message lies over the page: the next one takes its place, but for a refusal, which has to be read.</summary>
    private void Say(string text, string? command, Severity severity)
    {
        if (_done is not null)
            toasts.Remove(_done);
        var said = toasts.Add<ToastText>(new Dictionary<string, object> { [nameof(ToastText.Text)] = text, [nameof(ToastText.Command)] = command ?? "" }, severity, options =>
        {
            options.HideIcon = true;
            if (severity == Severity.Error)
                options.VisibleStateDuration = RefusalMilliseconds;
        });
        _done = severity == Severity.Normal ? said : null;
    }
}

/// <param name="Title">The question, for example <c>Remove shop?</c></param>
/// <param name="Gone">What will be gone or interrupted, one line each.</param>
/// <param name="Verb">On the button.</param>
/// <param name="Command">What does the same.</param>
/// <param name="Name">To be typed, because data is lost. Null: nothing that cannot be made again.</param>
public sealed record ConfirmationDialogContent(string Title, IReadOnlyList<string> Gone, string Verb, string Command, string? Name = null);
