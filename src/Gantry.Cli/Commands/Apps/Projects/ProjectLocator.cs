using Gantry.Cli.Client;
using Gantry.Cli.Output;
using Gantry.Client.Routes;
using Gantry.Compose;
using Gantry.Compose.Projects;

namespace Gantry.Cli.Commands.Apps.Projects;

/// <summary>
/// Finds the stack and the cluster of a command that is run in a project. Options and variables decide first, then what the
/// project remembers. A change never follows that memory to another cluster than the current one. See decision 0080.
/// </summary>
/// <param name="isChange">Whether the command can change the stack or its data.</param>
internal sealed class ProjectLocator(CommandContext context, bool isChange)
{
    /// <summary>False for the preview of a change, which goes where the change would.</summary>
    public bool Asks { get; init; } = true;

    private ComposeFileOptions Source => context.Common.Project.Read(context);

    /// <param name="stack">The name from an argument, which counts like <c>-p</c>.</param>
    /// <returns>Null outside a project, unless the stack is named.</returns>
    /// <exception cref="CliException">The project has several targets, or the user has declined a new one.</exception>
    public async Task<ProjectTarget?> FindAsync(string? stack, CancellationToken ct) =>
        await ChooseAsync(
            await ProjectOutline.FindAsync(context.Environment, Source, ct),
            stack ?? Source.StackName,
            ct
        );

    /// <summary>Like <see cref="FindAsync"/>, for a command that has no meaning outside a project.</summary>
    /// <param name="alternative">The command that does the same for a named stack or service.</param>
    public async Task<ProjectTarget> GetAsync(string alternative, CancellationToken ct)
    {
        if (await FindAsync(stack: null, ct) is { } target)
            return target;

        var hint = $"Run it in the folder of a project, name the stack with -p STACK, or use: gantry {alternative}";
        if (!DefaultComposeFileNames.Exists(context.Environment.WorkingDirectory) && Source.Files is [])
            throw CliException.CreateUsageError("There is no compose file in this folder or its parents.", hint);
        var gathered = await new LocalProject(context.Environment, Source).GatherAsync(ct);
        throw gathered.Reading is ComposeReadResult.ValidationFailure failure
            ? ComposeProblemReporter.ToException(failure, gathered.Bundle)
            : CliException.CreateUsageError("The stack of a compose file from a pipe must be named.", hint);
    }

    /// <summary>For a command that takes the names of any stack's services and tasks.</summary>
    /// <returns>
    /// The project's target if the names are those of its services, or if there are none. Otherwise null, also if the project
    /// is not deployed.
    /// </returns>
    public async Task<ProjectTarget?> FindOwnerAsync(IReadOnlyList<string> names, CancellationToken ct)
    {
        var project = await ProjectOutline.FindAsync(context.Environment, Source, ct);
        if (Source.StackName is not null)
            return await ChooseAsync(project, Source.StackName, ct);
        if (
            project is null
            || !names.All(project.Declares)
            || await ChooseAsync(project, stack: null, ct) is not { } target
        )
            return null;
        return names is [] || target.Remembered is not null || await ExistsAsync(target.Stack, ct) ? target : null;
    }

    /// <summary>Returns the context and the full name for a service or task that may be one of the project.</summary>
    public async Task<(CommandContext Context, string Name)> QualifyAsync(string name, CancellationToken ct) =>
        await FindOwnerAsync([name], ct) is { } target ? (target.Context, target.GetFullName(name)) : (context, name);

    /// <summary>For a command that takes the names of any secrets.</summary>
    /// <returns>The project's target if its files declare all these keys, or the stack that is named; otherwise null.</returns>
    public async Task<ProjectTarget?> FindSecretOwnerAsync(IReadOnlyList<string> keys, CancellationToken ct)
    {
        var project = await ProjectOutline.FindAsync(context.Environment, Source, ct);
        var isDeclared = project is not null && keys.Count > 0 && keys.All(project.Secrets.Contains);
        return isDeclared || Source.StackName is not null ? await ChooseAsync(project, Source.StackName, ct) : null;
    }

    private static CliException CreateAmbiguityError(IEnumerable<string> choices) =>
        new(
            ExitCode.Usage,
            "This project was deployed to several targets. Choose one with these options:",
            "A target is forgotten when its stack is removed with 'gantry stack rm'."
        )
        {
            Details = [.. choices],
        };

    private async Task<ProjectTarget?> ChooseAsync(ProjectOutline? project, string? stack, CancellationToken ct)
    {
        var name = stack ?? project?.Name;
        if (FindRemembered(project, stack) is not { } remembered)
            return name is null ? null : new ProjectTarget(context, name, project);

        name ??= remembered.Stack;
        if (!remembered.IsOn(context.Target))
            return isChange
                ? await ConfirmNewTargetAsync(project!, remembered, name, ct)
                : Follow(project!, remembered);

        // The stack of the project's own name may have been deployed from another machine.
        if (isChange && name != remembered.Stack && await ExistsAsync(name, ct))
            throw CreateAmbiguityError([$"-p {remembered.Stack}", $"-p {name}"]);
        return new ProjectTarget(context, remembered.Stack, project) { Remembered = remembered };
    }

    /// <exception cref="CliException">Several targets fit.</exception>
    private RememberedTarget? FindRemembered(ProjectOutline? project, string? stack)
    {
        var cluster = context.Target;
        var known = ListTargets(project).FindAll(target => stack is null || target.Stack == stack);
        var onCluster = known.FindAll(target => target.IsOn(cluster));
        var fitting = cluster.IsExplicit || (!isChange && onCluster.Count > 0) ? onCluster : known;
        return fitting.Count > 1
            ? throw CreateAmbiguityError(fitting.Select(target => target.FormatOptions()))
            : fitting.FirstOrDefault();
    }

    private List<RememberedTarget> ListTargets(ProjectOutline? project)
    {
        if (project is null)
            return [];
        var targets = new ProjectMemoryFile(context.Environment)
            .Load()
            .Targets.Where(target =>
                target.File == project.File && (project.Name is null || target.Project == project.Name)
            )
            .ToList();
        if (targets.TrueForAll(target => target.Context is null))
            return targets;
        var contexts = CliContextFile.FromEnvironment(context.Environment.Variable).Load();
        return targets.FindAll(target => target.Context is null || contexts.Find(target.Context) is not null);
    }

    private ProjectTarget Follow(ProjectOutline project, RememberedTarget remembered)
    {
        var host = remembered.Context is null ? remembered.Address : null;
        var cluster = ApiClientConfigurationResolver.Resolve(host, remembered.Context, context.Environment.Variable);
        context.Printer.WriteNote(
            $"Showing {remembered.Stack} on {cluster.GetDisplayName()}, where this project was deployed."
        );
        return new ProjectTarget(context.WithTarget(cluster), remembered.Stack, project) { Remembered = remembered };
    }

    private async Task<ProjectTarget> ConfirmNewTargetAsync(
        ProjectOutline project,
        RememberedTarget remembered,
        string stack,
        CancellationToken ct
    )
    {
        var current = context.Target.GetDisplayName();
        var conflict = $"This project was deployed to {remembered.Cluster}, but the current cluster is {current}.";
        var hint = $"To use {remembered.Cluster}, add: {remembered.FormatOptions()}";
        var asks = Asks && !context.IsDryRun && !context.Get(context.Common.Yes);
        if (asks && !context.IsInteractive)
            throw CliException.CreateUsageError(
                conflict,
                $"{hint}. To use {current}, name it with --context or --host."
            );
        if (asks && !await context.Printer.ConfirmAsync($"{conflict} Continue on {current}?", ct))
            throw new CliException(ExitCode.Error, "Cancelled. Nothing was changed.", hint);
        return new ProjectTarget(context, stack, project);
    }

    private async Task<bool> ExistsAsync(string stack, CancellationToken ct) =>
        await context.Api.FindAsync(StackApi.Get.Bind(stack), ct) is not null;
}
