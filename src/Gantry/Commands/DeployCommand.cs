using System.CommandLine;
using System.Security.Cryptography;
using Gantry.Client;
using Gantry.Model.Api;
using Gantry.Output;

namespace Gantry.Commands;

/// <summary><c>gantry deploy</c>, and <c>gantry stack deploy</c> with docker's flags.</summary>
internal static class DeployCommand
{
    public static Command Create(SharedArguments parts) => Create(parts, "deploy", isDocker: false);

    public static Command CreateAsStackDeploy(SharedArguments parts)
    {
        var command = Create(parts, "deploy", isDocker: true);
        command.Aliases.Add("up");
        return command;
    }

    private static Command Create(SharedArguments parts, string name, bool isDocker)
    {
        var stack = SharedArguments.Optional(parts.Stack(), "Stack name (default: `name:` in the compose file, or the directory name)");
        var files = new StackFileOptions();
        var prune = new Option<bool>("--prune")
        {
            Description = "Remove services that are no longer in the compose file (default). Use --prune=false to keep them",
            DefaultValueFactory = _ => true,
        };
        var strict = new Option<bool>("--strict") { Description = "Treat warnings as errors" };
        var resolve = ResolveImageOption.Create();
        var build = new Option<bool>("--build") { Description = "Before the deploy, build the images of services that have `build:`, using Docker on this machine" };
        var message = new Option<string?>("--message", "-m") { Description = "Description of this deployment, shown in 'gantry deployment ls'", HelpName = "TEXT" };
        var planOnly = new Option<bool>("--plan") { Description = "Show the plan without deploying, like gantry plan" };
        var allowEmpty = new Option<bool>("--allow-empty-volumes")
        {
            Description = "Deploy even if a service then starts without the data that it has in an anonymous volume",
        };
        var command = new Command(name, "Deploy a stack from compose files and wait until it is running");
        files.AddTo(command).With(stack, prune, strict, resolve, build, message, planOnly, allowEmpty, parts.Common.Yes).Changes(parts);
        if (isDocker)
        {
            var withAuth = new Option<bool>("--with-registry-auth") { Description = "Ignored, because registry logins are always sent. Exists for compatibility with docker" };
            command.Add(withAuth);
        }

        return command.Does(parts, (session, ct) =>
        {
            var request = new DeployRequestBuilder(
                session, files, session.Get(stack), session.Get(prune), session.Get(strict), ResolveImageOption.Of(session.Get(resolve)), session.Get(message), session.Get(build));
            return session.Get(planOnly) || session.IsDryRun
                ? PlanCommand.RunAsync(session, request, detailedExitCode: false, ct)
                : RunAsync(session, request, session.Get(allowEmpty), ct);
        });
    }

    private static async Task<int> RunAsync(CommandContext session, DeployRequestBuilder intent, bool allowsEmptyVolumes, CancellationToken ct)
    {
        new ChangeSubmitter(session).CheckOptions();
        var (stack, request) = await intent.GatherAsync(isDryRun: false, ct);
        request = request with { AllowEmptyVolumes = allowsEmptyVolumes };
        var path = ApiPathBuilder.Of("stacks", stack);
        List<(string, string)> headers = [("Idempotency-Key", RandomNumberGenerator.GetHexString(32, lowercase: true))];
        if (!session.Get(session.Common.Yes))
        {
            var dryRun = ApiRequest.Put(ApiPathBuilder.With(path, ("dryRun", "true")), request, ApiJsonContext.Default.DeployRequest);
            var preview = await session.Api.CallAsync(dryRun, ApiJsonContext.Default.StackChangeResponse, ct);

            // Without a terminal, the server refuses the deploy and lists the copies.
            if (session.Environment.InIsTerminal && session.Printer.IsTerminal && preview.Plan.Volumes.Any(v => v.Candidates.Count > 0))
            {
                if (!await VolumeHomeCommands.ChooseCopiesAsync(session, preview, ct))
                    return ExitCode.Error;
                preview = await session.Api.CallAsync(dryRun, ApiJsonContext.Default.StackChangeResponse, ct);
            }

            if (!await AgreesAsync(session, preview, ct))
                return ExitCode.Error;

            // Apply exactly the plan that was confirmed: another deploy in between causes a conflict.
            headers.Add(preview.Plan.FromTag is { } seen ? ("If-Match", $"\"{seen}\"") : ("If-None-Match", "*"));
        }

        return await new ChangeSubmitter(session).DeployAsync(ApiRequest.Put(path, request, ApiJsonContext.Default.DeployRequest) with { Headers = headers }, ct);
    }

    private static async Task<bool> AgreesAsync(CommandContext session, StackChangeResponse preview, CancellationToken ct)
    {
        var plan = preview.Plan;
        var removed = plan.Services.Where(s => s.Kind == PlannedChangeType.Remove).Select(s => s.Service)
            .Concat(plan.Volumes.Where(v => v.Kind == PlannedChangeType.Remove).Select(v => v.Name))
            .ToList();
        var isInteractive = session.Environment.InIsTerminal && session.Printer.IsTerminal;
        if (!isInteractive)
        {
            return removed.Count == 0
                ? true
                : throw CliException.Usage(
                    $"This deploy removes {string.Join(", ", removed)}. Cannot ask for confirmation without a terminal.",
                    "Confirm with --yes, or keep the services with --prune=false.");
        }

        var replaces = plan.Services.Any(s => s.Kind == PlannedChangeType.Replace);
        return (removed.Count == 0 && !replaces) || await ConfirmationPrompt.OfAsync(session, preview, $"Deploy {plan.Stack}?", ct);
    }
}

/// <summary>Asks for confirmation before data is lost. Without a terminal, <c>--yes</c> is required.</summary>
internal static class ConfirmationPrompt
{
    /// <param name="preview">The change to confirm; null if the question is complete without it.</param>
    /// <returns>False if the user answered no.</returns>
    /// <exception cref="CliException">There is no terminal to ask on.</exception>
    public static Task<bool> OfAsync(CommandContext session, StackChangeResponse? preview, string question, CancellationToken ct)
    {
        if (preview is not null && session.Printer.IsTerminal)
            StackChangePlanFormatter.Print(session.Printer, preview.Plan, preview.Warnings);
        return OfAsync(session.Printer, question, ct);
    }

    /// <inheritdoc cref="OfAsync(CommandContext, StackChangeResponse?, string, CancellationToken)"/>
    public static async Task<bool> OfAsync(Printer printer, string question, CancellationToken ct)
    {
        if (!printer.Environment.InIsTerminal || !printer.IsTerminal)
            throw CliException.Usage($"{question} Cannot ask for confirmation without a terminal.", "Confirm with --yes.");
        if (await printer.ConfirmAsync(question, ct))
            return true;
        printer.Note("Cancelled. Nothing was changed.");
        return false;
    }
}

/// <summary>Options that select a stack's files, shared by deploy, plan, validate and config.</summary>
internal sealed class StackFileOptions
{
    public Option<string[]> Files { get; } = new("--file", "-f", "--compose-file", "-c")
    {
        Description = "Compose file; - reads standard input. Repeat to merge several files in order (default: compose.yaml and compose.override.yaml)",
        HelpName = "FILE",
    };

    public Option<string[]> EnvFiles { get; } = new("--env-file")
    {
        Description = "File with values for the variables in the compose file, used instead of .env. Repeat to use several files; later files take precedence",
        HelpName = "FILE",
    };

    public Option<string[]> Profiles { get; } = new("--profile")
    {
        Description = "Compose profile to enable; can be repeated",
        HelpName = "NAME",
    };

    public Option<string?> ProjectName { get; } = new("--project-name", "-p")
    {
        Description = "Stack name, if STACK is not given",
        HelpName = "NAME",
    };

    public Option<string?> ProjectDirectory { get; } = new("--project-directory")
    {
        Description = "Base directory for relative paths (default: directory of the first compose file)",
        HelpName = "FOLDER",
    };

    public Option<bool> AllowOutside { get; } = new("--allow-outside")
    {
        Description = "Allow the compose file to refer to files outside the project directory",
    };

    public Command AddTo(Command command) =>
        command.With(Files, EnvFiles, Profiles, ProjectName, ProjectDirectory, AllowOutside);
}

/// <summary>Docker's <c>--resolve-image</c>: when a deploy resolves image tags to digests.</summary>
internal static class ResolveImageOption
{
    public static Option<string?> Create() => new("--resolve-image")
    {
        Description = "When to resolve image tags to digests. changed (default): only when the image name in the compose file changes; "
            + "always: query the registry at every deploy, and update services whose tag points to a new image; "
            + "never: do not resolve tags, so nodes may run different images with the same tag",
        HelpName = "WHEN",
        CompletionSources = { "changed", "always", "never" },
    };

    /// <exception cref="CliException">Unknown value.</exception>
    public static ImageTagResolutionMode Of(string? when) => when switch
    {
        null or "changed" => ImageTagResolutionMode.Changed,
        "always" => ImageTagResolutionMode.Always,
        "never" => ImageTagResolutionMode.Never,
        _ => throw CliException.Usage($"--resolve-image {when}: must be changed, always or never."),
    };
}
