using Gantry.Cli.Commands.Apps.Projects;
using Gantry.Cli.Output;
using Gantry.Client.Routes;
using Gantry.Model.Api;
using Gantry.Model.Deployments;

namespace Gantry.Cli.Commands.Apps.Stacks;

/// <summary>
/// Asks before a project becomes a new stack only because its folder was renamed. Under Compose, too, it would leave its named
/// volumes behind, but here its relative mounts are volumes as well.
/// </summary>
internal sealed class RenamedProjectCheck(CommandContext context, ProjectOutline project, string stack)
{
    /// <summary>For a plan, it only warns. Without a terminal, or with <c>--yes</c>, the user must have accepted it.</summary>
    /// <exception cref="CliException">The user has declined, or has not accepted it.</exception>
    public static async Task RunAsync(
        CommandContext context,
        DeployRequestBuilder request,
        bool isPlan,
        CancellationToken ct
    )
    {
        if (request is not { HasExplicitName: false, Target: { Remembered: null, Project: { } project } target })
            return;
        if (!IsNamedAfterFolder(project, target.Stack))
            return;
        if (await new RenamedProjectCheck(context, project, target.Stack).FindEarlierStackAsync(ct) is not { } earlier)
            return;

        var message =
            $"This project looks like stack {earlier}, but its folder now names it {target.Stack}. A new stack starts without the data of {earlier}. "
            + $"To keep that name and its data, put `name: {earlier}` at the top of the compose file. To take over one volume, run 'gantry stack rm {earlier}' if that stack still exists, and give the volume `name: {earlier}_VOLUME`.";
        var danger = Danger.Create(Danger.RenamedFolder, target.Stack, message);
        if (isPlan || context.IsDryRun)
            context.Printer.WriteWarning(message);
        else if (
            !context.IsInteractive
            || context.Get(context.Common.Yes)
            || context.AcceptedDangers.Contains(danger.Name)
        )
            context.ThrowIfNotAccepted(danger);
        else if (!await context.Printer.ConfirmAsync($"{message} Create {target.Stack} anyway?", ct))
            throw new CliException(ExitCode.Error, "Cancelled. Nothing was changed.");
    }

    private static bool IsNamedAfterFolder(ProjectOutline project, string stack) =>
        KeepLettersAndDigits(Path.GetFileName(Path.GetDirectoryName(project.File)) ?? "")
        == KeepLettersAndDigits(stack);

    private static string KeepLettersAndDigits(string name) =>
        string.Concat(name.ToLowerInvariant().Where(char.IsAsciiLetterOrDigit));

    private async Task<string?> FindEarlierStackAsync(CancellationToken ct)
    {
        // A stack with volumes exists already, or was restored under this name.
        var volumes = (await context.Api.CallAsync(VolumeApi.List, ct)).Items;
        if (volumes.Any(volume => volume.Name.StartsWith($"{stack}_", StringComparison.Ordinal)))
            return null;

        var moved = new ProjectMemoryFile(context.Environment)
            .Load()
            .Targets.Where(target =>
                target.IsOn(context.Target) && target.Stack == target.Project && !File.Exists(target.File)
            )
            .Select(target => target.Stack)
            .ToList();
        var kept = volumes.Where(volume => volume.Kept).ToList();
        if (moved.Count + kept.Count == 0)
            return null;

        var deployments = (await context.Api.CallAsync(DeploymentApi.List.WithQuery("brief", true), ct)).Items;
        var last = deployments
            .Where(deployment => deployment is { Kind: DeploymentTrigger.Deploy, Services.Count: > 0 })
            .DistinctBy(deployment => deployment.Stack)
            .ToList();
        if (last.Exists(deployment => deployment.Stack == stack))
            return null;
        return last.FindAll(HasOwnServices)
            .Select(deployment => deployment.Stack)
            .FirstOrDefault(name =>
                moved.Contains(name)
                    ? HasVolumesOfMoved(name, volumes)
                    : kept.Exists(volume => BelongsTo(volume, name)) && HasOwnVolumes(name, kept)
            );
    }

    // Services of inactive profiles were not deployed.
    private bool HasOwnServices(Deployment deployment) =>
        deployment.Services.All(service => project.Services.Contains(service.Service));

    private static bool BelongsTo(VolumeItem volume, string earlier) =>
        volume.Name.StartsWith($"{earlier}_", StringComparison.Ordinal);

    private bool HasVolumesOfMoved(string earlier, IReadOnlyList<VolumeItem> volumes) =>
        volumes.Any(volume => volume.Stack == earlier && project.Volumes.Contains(volume.Name))
        || HasOwnVolumes(earlier, volumes.Where(volume => volume.Kept || volume.UsedBy.Count > 0));

    // One is enough, because the earlier stack may also have volumes that its file has dropped.
    private bool HasOwnVolumes(string earlier, IEnumerable<VolumeItem> volumes)
    {
        // The names of unnamed volumes and of relative mounts have dots.
        var keys = volumes
            .Where(volume => BelongsTo(volume, earlier))
            .Select(volume => volume.Name[(earlier.Length + 1)..])
            .Where(key => !key.Contains('.', StringComparison.Ordinal))
            .ToList();
        return keys.Count == 0 || keys.Exists(project.Volumes.Contains);
    }
}
