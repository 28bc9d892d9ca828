using System.CommandLine;
using Gantry.Cli.Client;
using Gantry.Cli.Commands.Apps.Deployments;
using Gantry.Cli.Commands.Apps.Projects;
using Gantry.Cli.Commands.Data.Volumes;
using Gantry.Cli.Commands.Delivery.Sources;
using Gantry.Cli.Output;
using Gantry.Client;
using Gantry.Client.Routes;
using Gantry.Model.Api;
using Gantry.Model.Sources;

namespace Gantry.Cli.Commands.Apps.Stacks;

/// <summary><c>gantry deploy</c>, and <c>gantry stack deploy</c> with docker's flags.</summary>
internal static class DeployCommand
{
    public static Command Create(SharedArguments shared) => Create(shared, isDocker: false);

    public static Command CreateAsStackDeploy(SharedArguments shared)
    {
        var command = Create(shared, isDocker: true);
        command.Aliases.Add("up");
        return command;
    }

    private static Command Create(SharedArguments shared, bool isDocker)
    {
        var stack = SharedArguments.ToOptional(
            shared.CreateStackArgument(),
            "Stack name (default: the one that this project was deployed as, `name:` in the compose file, or the directory name)"
        );
        var files = new StackFileOptions(shared.Common.Project);
        var prune = new Option<bool>("--prune")
        {
            Description =
                "Remove services that are no longer in the compose file (default). Use --prune=false to keep them",
            DefaultValueFactory = _ => true,
        };
        var strict = new Option<bool>("--strict") { Description = "Treat warnings as errors" };
        var resolve = ResolveImageOption.Create();
        var build = new BuildOptions();
        var message = new Option<string?>("--message", "-m")
        {
            Description = "Description of this deployment, shown in 'gantry deployment ls'",
            HelpName = "TEXT",
        };
        var labels = LabelOption.CreateReplacing("stack");
        var planOnly = new Option<bool>("--plan") { Description = "Show the plan without deploying, like gantry plan" };
        var allowEmpty = AllowEmptyVolumesOption.Create();
        var command = new Command("deploy", "Deploy a stack under any name, or from git, and wait until it runs");
        files
            .AddToDeploy(command)
            .With(shared.Common.FileAnswers)
            .With(build.All)
            .With(build.ImagesFrom)
            .With(
                stack,
                files.Services,
                files.NoDependencies,
                prune,
                strict,
                resolve,
                message,
                labels,
                planOnly,
                allowEmpty,
                shared.Common.Accept,
                shared.Common.Yes
            )
            .WithChangeOptions(shared);
        var git = new GitOptions();
        command.With(git.All);
        if (isDocker)
        {
            var withAuth = new Option<bool>("--with-registry-auth")
            {
                Description = "Ignored, because registry logins are always sent. Exists for compatibility with docker",
            };
            command.Add(withAuth);
        }

        return command.WithAction(shared, async (context, ct) =>
        {
            git.CheckCombination(
                context,
                [resolve, .. build.All, build.ImagesFrom, message, labels, allowEmpty, .. files.LocalOnly]
            );
            if (context.Get(git.Url) is { } url)
                return await DeployFromGitAsync(context, url, ct);

            new ChangeSubmitter(context).CheckOptions();
            var request = new DeployRequestBuilder(
                context,
                files,
                context.Get(stack),
                context.Get(prune),
                context.Get(strict),
                ResolveImageOption.Parse(context.Get(resolve)),
                context.Get(message),
                build.GetMode(context)
            )
            {
                Target = await new ProjectLocator(context, isChange: true).FindAsync(context.Get(stack), ct),
                Labels = LabelOption.Parse(context.GetAll(labels)),
                AllowsEmptyVolumes = context.Get(allowEmpty),
                ChecksName = !isDocker,
                ImagesFrom = context.Get(build.ImagesFrom),
            };
            return context.Get(planOnly) || context.IsDryRun
                ? await PlanCommand.RunAsync(context, request, detailedExitCode: false, ct)
                : await RunAsync(context, request, ct);
        });

        async Task<int> DeployFromGitAsync(CommandContext context, string url, CancellationToken ct)
        {
            var stackName = context.Get(stack)
                ?? context.Get(files.ProjectName)
                ?? throw CliException.CreateUsageError(
                    "--git needs the name of the stack.",
                    "For example: gantry deploy shop --git URL"
                );
            var settings = new GitSettings(url)
            {
                Files = context.GetAll(files.Files),
                EnvFiles = context.GetAll(files.EnvFiles),
                Profiles = context.GetAll(files.Profiles),
                ProjectDirectory = context.Get(files.ProjectDirectory),
                KeepsServices = !context.Get(prune),
                IsStrict = context.Get(strict),
            };
            new ChangeSubmitter(context).CheckOptions();
            var request = SourceApi.Put.Bind(stackName, await git.CreateRequestAsync(context, settings, ct));
            return await SubmitFromGitAsync(context, request, context.Get(planOnly) || context.IsDryRun, ct);
        }
    }

    private static async Task<int> SubmitFromGitAsync(
        CommandContext context,
        ApiRequest<StackChangeResponse> deploy,
        bool isPlan,
        CancellationToken ct
    )
    {
        if (isPlan || !context.Get(context.Common.Yes))
        {
            var preview = isPlan
                ? await context.Api.CallAsync(context.WithAnswers(deploy).AsDryRun(), ChangeSubmitter.FetchTimeout, ct)
                : await FileConflictPrompt.CallAsync(context, deploy.AsDryRun(), ChangeSubmitter.FetchTimeout, ct);
            if (isPlan)
            {
                StackChangePlanFormatter.PrintAs(context, preview);
                return ExitCode.Ok;
            }

            if (!await ConfirmAsync(context, preview, knownWarnings: null, ct))
                return ExitCode.Error;
            deploy = deploy.ExpectUnchanged(preview.Plan.FromTag);
        }

        return await new ChangeSubmitter(context) { Fetches = true }.DeployAsync(deploy, ct);
    }

    public static async Task<int> RunAsync(
        CommandContext context,
        DeployRequestBuilder requestBuilder,
        CancellationToken ct
    )
    {
        new ChangeSubmitter(context).CheckOptions();
        await RenamedProjectCheck.RunAsync(context, requestBuilder, isPlan: false, ct);
        var (stack, request) = await requestBuilder.GatherAsync(isDryRun: false, ct);
        var submitter = new ChangeSubmitter(context)
        {
            Target = requestBuilder.Target,
            KnownWarnings = requestBuilder.Target?.Remembered?.Warnings,
        };
        var code = await SubmitAsync(context, stack, request, requestBuilder.ReadChunk, ct, submitter);
        if (code == ExitCode.Ok && request.Bundle.BuiltImages.Count > 0)
            new ProjectMemoryFile(context.Environment).ForgetBuilds(
                request.Bundle.BuiltImages.Keys.Select(service => request.BuildInputs?.GetValueOrDefault(service))
            );
        return code;
    }

    /// <summary>Asks for confirmation if needed, sends the deploy, and follows it.</summary>
    /// <param name="readChunk">Returns the content of a chunk of the request's sources.</param>
    /// <returns>The exit code.</returns>
    public static async Task<int> SubmitAsync(
        CommandContext context,
        string stack,
        DeployRequest request,
        Func<string, byte[]> readChunk,
        CancellationToken ct,
        ChangeSubmitter? submitter = null
    )
    {
        var deploy = StackApi.Deploy.Bind(stack, request);
        StackChangeResponse? preview = null;
        if (!context.Get(context.Common.Yes))
        {
            preview = await PreviewAsync();

            // Without a terminal, the server refuses the deploy and lists the copies.
            if (context.IsInteractive && preview.Plan.Volumes.Any(v => v.Candidates.Count > 0))
            {
                if (!await VolumeHomeCommands.ChooseCopiesAsync(context, preview, ct))
                    return ExitCode.Error;
                preview = await PreviewAsync();
            }

            if (!await ConfirmAsync(context, preview, submitter?.KnownWarnings, ct))
                return ExitCode.Error;

            // Apply exactly the plan that was confirmed: another deploy in between causes a conflict.
            deploy = deploy.ExpectUnchanged(preview.Plan.FromTag);
        }

        if (request.Sources is not null)
            await ChunkUploader.RunAsync(context, (preview ?? await PreviewAsync()).Plan, readChunk, ct);
        return await (submitter ?? new ChangeSubmitter(context)).DeployAsync(deploy, ct);

        Task<StackChangeResponse> PreviewAsync() =>
            FileConflictPrompt.CallAsync(
                context,
                StackApi.Deploy.Bind(stack, request).AsDryRun(),
                ApiClient.CallTimeout,
                ct
            );
    }

    /// <summary>Asks if the deploy removes a service, a volume, a route or a port, undoes a change from the web UI, or replaces containers with a new warning.</summary>
    /// <param name="knownWarnings">See <see cref="RememberedTarget.Warnings"/>.</param>
    /// <exception cref="CliException">It is refused for a danger, or there is no terminal to ask on.</exception>
    public static async Task<bool> ConfirmAsync(
        CommandContext context,
        StackChangeResponse preview,
        IReadOnlyList<string>? knownWarnings,
        CancellationToken ct
    )
    {
        if (preview.Dangers is { } dangers)
            throw ApiProblemTranslator.ToException(Danger.ToProblem(dangers));

        var plan = preview.Plan;
        var question = $"Deploy {plan.Stack}?";
        if (DescribeLoss(preview, context.Get(context.Common.RemoveOrphans)) is not { } summary)
        {
            var replaces = plan.Services.Any(s => s.Kind == PlannedChangeType.Replace);
            var hasNewWarning = RepeatedWarnings.Remove(preview.WarningGroups ?? [], knownWarnings ?? []) is [_, ..];
            var asks = context.IsInteractive && replaces && hasNewWarning;
            return !asks || await ConfirmationPrompt.ConfirmAsync(context, preview, question, ct);
        }

        if (context.IsInteractive)
            return await ConfirmationPrompt.ConfirmAsync(context, preview, $"{summary} {question}", ct);
        throw CliException.CreateUsageError(
            $"{summary} Cannot ask for confirmation without a terminal.",
            plan.Services.Any(s => s.Kind == PlannedChangeType.Remove)
                ? "Confirm with --yes, or keep the services with 'gantry deploy --prune=false'."
                : "Confirm with --yes."
        );
    }

    /// <summary>Says what a deploy removes or undoes; null if nothing.</summary>
    /// <param name="removesOrphans">The user has already agreed to the removal of services.</param>
    private static string? DescribeLoss(StackChangeResponse preview, bool removesOrphans)
    {
        var plan = preview.Plan;
        var removed = plan
            .Services.Where(s => s.Kind == PlannedChangeType.Remove && !removesOrphans)
            .Select(s => s.Service)
            .Concat(plan.Volumes.Where(v => v.Kind == PlannedChangeType.Remove).Select(v => v.Name))
            .Concat(plan.RemovedEndpoints ?? [])
            .ToList();
        var undone = preview.WarningGroups?.FirstOrDefault(group => group.Kind == WarningGroup.ReplacedEdits);
        if (removed is [])
            return undone?.Messages[0];
        return $"This deploy removes {string.Join(", ", removed)}. {undone?.Messages[0]}".TrimEnd();
    }
}
