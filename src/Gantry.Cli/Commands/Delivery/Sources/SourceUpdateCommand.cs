using System.CommandLine;
using Gantry.Cli.Commands.Apps.Deployments;
using Gantry.Cli.Output;
using Gantry.Client;
using Gantry.Client.Routes;
using Gantry.Model.Api;
using Gantry.Model.Sources;

namespace Gantry.Cli.Commands.Delivery.Sources;

/// <summary><c>gantry source update</c></summary>
internal static class SourceUpdateCommand
{
    public static Command Create(SharedArguments shared, Argument<string> stack)
    {
        var git = new GitOptions();
        var command = new Command(
            "update",
            "Change single settings of a source, such as its token. An empty name or path restores the default"
        ).With([stack, .. git.Settings, .. shared.Common.FileAnswers]);
        var allowRemove = command.Declare(CreateList("--allow-rm", "Allow rule to remove", "FIELD=VALUE"));
        var files = command.Declare(CreateList("--file", "Compose file, in place of the present ones", "FILE"));
        var envFiles = command.Declare(
            CreateList("--env-file", "File with variables, in place of the present ones", "FILE")
        );
        var profiles = command.Declare(
            CreateList("--profile", "Compose profile, in place of the present ones", "NAME")
        );
        var folder = command.AddText("--project-directory", "FOLDER", "Base directory for relative paths");
        var prune = command.AddFlag("--prune", "Remove services that a commit no longer has; --prune=false keeps them");
        var strict = command.AddFlag("--strict", "Refuse commits that have warnings; --strict=false accepts them");
        var acceptImages = command.AddFlag(
            "--accept-images",
            "Declare that the running images match their changed build contexts"
        );
        command.With(shared.Common.Accept);
        var previews = command.AddText(
            "--previews",
            "PATTERN",
            "Give each branch that matches, such as 'feature/*', a stack of its own; '' deletes all previews"
        );
        var previewDomain = command.AddText(
            "--preview-domain",
            "DOMAIN",
            "Domain below which each preview gets its host"
        );
        var previewLimit = command.AddNumber(
            "--preview-limit",
            "COUNT",
            $"Most previews at one time (default {PreviewSettings.DefaultLimit})"
        );
        files.Aliases.Add("-f");
        return command
            .With(shared.Common.Yes)
            .WithChangeOptions(shared)
            .WithAction(shared, async (context, ct) =>
            {
                var update = (await git.CreateUpdateAsync(context, ct)) with
                {
                    Files = FindList(context, files),
                    EnvFiles = FindList(context, envFiles),
                    Profiles = FindList(context, profiles),
                    AllowRemove = FindList(context, allowRemove),
                    ProjectDirectory = context.Get(folder),
                    KeepsServices = context.IsGiven(prune) ? !context.Get(prune) : null,
                    IsStrict = context.IsGiven(strict) ? context.Get(strict) : null,
                    AcceptsImages = context.Get(acceptImages),
                    Previews = context.Get(previews),
                    PreviewDomain = context.Get(previewDomain),
                    PreviewLimit = context.Get(previewLimit),
                };
                var change = SourceApi.Update.Bind(context.Get(stack), update);
                if (update.Previews is null || context.IsDryRun || context.Get(context.Common.Yes))
                    return await new ChangeSubmitter(context) { Fetches = true }.RunAsync(change, ct);
                return await ConfirmAndSubmitAsync(context, change, ct);
            });
    }

    // Previews run the code of each branch, and are deleted without a question.
    private static async Task<int> ConfirmAndSubmitAsync(
        CommandContext context,
        ApiRequest<StackChangeResponse> change,
        CancellationToken ct
    )
    {
        var plan = await FileConflictPrompt.CallAsync(context, change.AsDryRun(), ChangeSubmitter.FetchTimeout, ct);
        new ChangeSubmitter(context).PrintWarnings(plan.WarningGroups ?? []);
        if (!await ConfirmationPrompt.ConfirmAsync(context.Printer, $"Change the previews of {plan.Plan.Stack}?", ct))
            return ExitCode.Error;

        var shown = RepeatedWarnings.ListHashes(plan.WarningGroups ?? []);
        return await new ChangeSubmitter(context) { Fetches = true, KnownWarnings = shown }.RunAsync(change, ct);
    }

    private static Option<string[]> CreateList(string name, string description, string value) =>
        new(name) { Description = $"{description}; can be repeated", HelpName = value };

    private static List<string>? FindList(CommandContext context, Option<string[]> option) =>
        context.IsGiven(option) ? [.. context.GetAll(option).Where(value => value.Length > 0)] : null;
}
