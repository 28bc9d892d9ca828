using Gantry.Client;
using Gantry.Client.Routes;
using Gantry.Model.Api;
using Gantry.Model.ProjectFiles;
using Gantry.Model.Secrets;
using Gantry.Model.Sources;
using Gantry.Model.Users;
using Gantry.Web.Client;
using MudBlazor;

namespace Gantry.Web.Parts;

/// <summary>Runs user actions and shows the result with the equivalent command.</summary>
public sealed class ButtonActionRunner(
    ISnackbar toasts,
    IDialogService dialogs,
    GantryApiClient api,
    ClusterStateCache cluster
)
{
    /// <summary>Long enough to read an error of one or two sentences with a suggested fix.</summary>
    private const int RefusalMilliseconds = 15_000;

    private Snackbar? _done;

    /// <param name="done">A short success message.</param>
    /// <param name="command">The equivalent CLI command.</param>
    /// <returns>Whether the server accepted the change; if not, the reason was displayed.</returns>
    public async Task<bool> RunAsync(string done, string command, Func<Task> change)
    {
        try
        {
            await change();
            ShowToast(done, command, Severity.Normal);
            return true;
        }
        catch (ApiException ex)
        {
            ShowRejection(ex.Message);
            return false;
        }
    }

    /// <summary>Asks for confirmation first, listing the affected objects.</summary>
    /// <inheritdoc cref="RunAsync"/>
    public async Task<bool> ConfirmAsync(ConfirmationDialogContent confirmation, string done, Func<Task> change) =>
        await AskAsync(confirmation) && await RunAsync(done, confirmation.Command, change);

    /// <summary>Sends a change of a stack or a service. The user answers its file conflicts, and accepts each danger by name.</summary>
    /// <exception cref="ApiException">The change was refused.</exception>
    public async Task<StackChangeResponse> ChangeAsync(ApiRequest<StackChangeResponse> change, string command)
    {
        List<FileAnswer> answers = [];
        while (true)
        {
            try
            {
                return await AcceptDangersAsync(change.Answer(answers), command);
            }
            catch (ApiException ex) when (ex.Code == ClusterBuild.NoBuilderCode)
            {
                if (!await TryLabelBuilderAsync())
                    throw;
            }
            catch (ApiException ex) when (ex.FileConflicts is [var conflict, ..])
            {
                var dialog = await dialogs.ShowAsync<FileConflictDialog>(
                    "File conflict",
                    new DialogParameters<FileConflictDialog>
                    {
                        { d => d.Conflict, conflict },
                        { d => d.Command, command },
                    },
                    new DialogOptions { CloseOnEscapeKey = true }
                );
                if (await dialog.Result is not { Data: FileAnswer answer })
                    throw;
                answers.Add(answer);
            }
        }
    }

    /// <summary>Sends a request. The user accepts each of its dangers by name.</summary>
    /// <inheritdoc cref="ChangeAsync" path="/exception"/>
    public async Task<T> AcceptDangersAsync<T>(ApiRequest<T> change, string command)
    {
        try
        {
            return await api.CallAsync(change);
        }
        catch (ApiException ex) when (ex.Dangers.Count > 0)
        {
            foreach (var danger in ex.Dangers)
            {
                if (
                    !await AskAsync(
                        new(
                            "Put data at risk?",
                            [danger.Message],
                            "Accept the danger",
                            $"{command} --accept {danger.Name}",
                            danger.Subject
                        )
                    )
                )
                    throw;
            }

            return await api.CallAsync(change.Accept([.. ex.Dangers.Select(danger => danger.Name)]));
        }
    }

    /// <summary>Runs <see cref="ChangeAsync"/>, and shows the result.</summary>
    public Task<bool> RunChangeAsync(string done, string command, ApiRequest<StackChangeResponse> change) =>
        RunAsync(done, command, () => ChangeAsync(change, command));

    /// <summary>Shows the plan of a change, and deploys it if the user agrees.</summary>
    /// <param name="command">The equivalent command; null for a change of a file.</param>
    /// <param name="repository">Where the user must commit the change instead; null if it can be deployed from here.</param>
    /// <param name="hasStackETag">False for the route of a service, whose ETag is not in the plan.</param>
    /// <inheritdoc cref="RunAsync" path="/returns"/>
    /// <exception cref="ApiException">The dry run was refused.</exception>
    public async Task<bool> ReviewAsync(
        string title,
        ApiRequest<StackChangeResponse> change,
        string? command,
        string? repository = null,
        bool hasStackETag = true
    )
    {
        const string DeployCommand = "gantry up";
        var preview = await ChangeAsync(change.AsDryRun(), command ?? DeployCommand);
        var dialog = await dialogs.ShowAsync<ReviewDialog>(
            title,
            new DialogParameters<ReviewDialog>
            {
                { d => d.Title, title },
                { d => d.Change, preview },
                { d => d.Command, command },
                { d => d.Repository, repository },
            },
            new DialogOptions
            {
                MaxWidth = MaxWidth.Small,
                FullWidth = true,
                CloseOnEscapeKey = true,
            }
        );
        return await dialog.Result is { Canceled: false }
            && await RunChangeAsync(
                preview.Plan.IsEmpty
                    ? $"Stored. No service of {preview.Plan.Stack} is updated."
                    : $"Deploying {preview.Plan.Stack}.",
                command ?? DeployCommand,
                change.ExpectETag(hasStackETag ? preview.Plan.FromTag : null)
            );
    }

    /// <summary>Runs <see cref="ReviewAsync"/> for a change of a stack's compose files.</summary>
    public async Task<bool> EditAsync(string title, string stack, StackEditRequest edit)
    {
        var source = (await api.CallAsync(SourceApi.List)).Items.FirstOrDefault(source => source.Stack == stack);
        return await ReviewAsync(title, StackApi.Edit.Bind(stack, edit), command: null, source?.Settings.Url);
    }

    /// <summary>Offers to let the only node of a cluster build.</summary>
    private async Task<bool> TryLabelBuilderAsync()
    {
        if (!cluster.HasRole(Role.Operator) || (await api.CallAsync(NodeApi.List)).Items is not [var node])
            return false;

        var command = $"gantry node update {node.Name} --label-add {ClusterBuild.NodeLabel}=true";
        var update = new NodeUpdateRequest(
            LabelAdd: new Dictionary<string, string> { [ClusterBuild.NodeLabel] = "true" }
        );
        return await ConfirmAsync(
            new(
                $"Let node {node.Name} build?",
                ["The repository has an image to build.", ClusterBuild.Consent],
                "Allow builds",
                command
            ),
            $"Node {node.Name} builds images.",
            () => api.SendAsync(NodeApi.Update.Bind(node.Name, update))
        );
    }

    private async Task<bool> AskAsync(ConfirmationDialogContent confirmation)
    {
        var dialog = await dialogs.ShowAsync<ConfirmationDialog>(
            confirmation.Title,
            new DialogParameters<ConfirmationDialog> { { d => d.Confirmation, confirmation } },
            new DialogOptions
            {
                MaxWidth = MaxWidth.ExtraSmall,
                FullWidth = true,
                CloseOnEscapeKey = true,
            }
        );
        return await dialog.Result is { Canceled: false };
    }

    /// <summary>Deploys an earlier revision of a stack.</summary>
    /// <param name="revision">Null for the last one that has succeeded.</param>
    /// <param name="runsJobs">Also runs the revision's <c>pre_deploy</c> commands and other one-time jobs.</param>
    public Task RollBackAsync(string stack, int? revision, bool runsJobs = false) =>
        ReviewAsync(
            revision is null ? $"Roll {stack} back?" : $"Roll {stack} back to revision {revision}?",
            StackApi.RollBack.Bind(stack).WithQuery("revision", revision).WithQuery("runJobs", runsJobs),
            $"gantry stack rollback {stack}{(revision is null ? "" : $" {revision}")}{(runsJobs ? " --run-jobs" : "")}"
        );

    /// <summary>Deletes a secret or config, after the user has typed its name.</summary>
    public Task RemoveSecretAsync(SecretKind kind, string name) =>
        ConfirmAsync(
            new(
                $"Remove {name}?",
                ["All versions are permanently deleted."],
                "Remove",
                $"gantry {SecretKindNames.Format(kind)} rm {name}",
                name
            ),
            $"{name} is removed.",
            () => api.SendAsync(SecretApi.Remove(kind).Bind(name))
        );

    /// <summary>Shows why a requested action was not performed.</summary>
    public void ShowRejection(string reason) => ShowToast(reason, command: null, Severity.Error);

    /// <summary>
    /// Shows a notification. It replaces the previous one, unless that is an error that the user must read.
    /// </summary>
    private void ShowToast(string text, string? command, Severity severity)
    {
        if (_done is not null)
            toasts.Remove(_done);
        var toast = toasts.Add<ToastText>(
            new Dictionary<string, object>
            {
                [nameof(ToastText.Text)] = text,
                [nameof(ToastText.Command)] = command ?? "",
            },
            severity,
            options =>
            {
                options.HideIcon = true;
                if (severity == Severity.Error)
                    options.VisibleStateDuration = RefusalMilliseconds;
            }
        );
        _done = severity == Severity.Normal ? toast : null;
    }
}

/// <summary>The content of a dialog that asks the user to confirm an action.</summary>
/// <param name="Title">The question, for example <c>Remove shop?</c></param>
/// <param name="Gone">The objects that will be removed or interrupted, one line each.</param>
/// <param name="Verb">The label of the confirm button.</param>
/// <param name="Command">The equivalent CLI command.</param>
/// <param name="Name">
/// The name that the user must type to confirm data loss; null if nothing is lost permanently.
/// </param>
public sealed record ConfirmationDialogContent(
    string Title,
    IReadOnlyList<string> Gone,
    string Verb,
    string Command,
    string? Name = null
);
