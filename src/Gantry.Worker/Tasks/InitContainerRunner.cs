using Gantry.Model.Services;
using Gantry.Model.Tasks;
using Gantry.Wire;
using Gantry.Worker.Docker;
using Gantry.Worker.Docker.Mapping;
using Microsoft.Extensions.Logging;

namespace Gantry.Worker.Tasks;

/// <summary>
/// Runs the init containers (<c>pre_start</c>) of one task, one after the other. They are kept as long as the task's
/// container, so that a restarted worker continues where it was and runs none of them twice.
/// </summary>
/// <param name="addressesChanged">Called when <see cref="Addresses"/> has changed.</param>
internal sealed class InitContainerRunner(
    TaskRunnerContext context,
    Action addressesChanged,
    TimeProvider time,
    ILogger log
)
{
    /// <summary>
    /// The addresses of the init container that runs now, by which the node's DNS server knows it; null if none runs.
    /// </summary>
    public IReadOnlyList<TaskAddress>? Addresses { get; private set; }

    /// <param name="task">A task whose container exists but has not started.</param>
    /// <param name="progress">Called with the current step, for display.</param>
    /// <returns>Null if all init containers have succeeded.</returns>
    /// <exception cref="EngineException">The engine does not answer. The call can be repeated.</exception>
    public async Task<Failure?> RunAsync(AssignedTask task, Action<string> progress, CancellationToken ct)
    {
        foreach (var (index, step) in task.Container.PreStart.Index())
        {
            var name = $"{task.ContainerName}.pre-start-{index + 1}";
            var title = $"pre_start step {index + 1} of {task.Container.PreStart.Count}";
            progress($"Running {title}. For its output, run on the node: docker logs {name}");
            try
            {
                await CreateAsync(task, step, name, ct);
                if (await RunToEndAsync(name, ct) is not 0 and var code)
                    return new Failure(
                        $"{title} exited with code {code}.",
                        await ContainerOutputTailReader.ReadAsync(context.Engine, name, tty: false, time, ct)
                    );
            }
            catch (EngineException ex)
                when (ex.Failure is EngineFailureReason.Refused or EngineFailureReason.Unsupported)
            {
                return new Failure($"{title} could not run: {ex.Message}", Output: null);
            }
        }

        return null;
    }

    /// <summary>Stops and removes the task's init containers.</summary>
    public async Task RemoveAsync(AssignedTask task, CancellationToken ct)
    {
        if (task.Container.PreStart.Count == 0)
            return;
        foreach (
            var container in await context.Engine.Containers.ListAsync(
                EngineObjectFilter.FromLabel($"{GantryObjectLabels.InitForTask}={task.Id}"),
                all: true,
                ct
            )
        )
        {
            await context.Engine.Containers.StopAsync(container.Id, task.Container.EffectiveStopGracePeriod, ct);
            await context.LogSaver.SaveAsync(container.Id, task, ct);
            await context.Engine.Containers.RemoveAsync(container.Id, force: true, volumes: true, ct);
        }
    }

    private static ContainerSpec BuildSpec(AssignedTask task, InitContainer step)
    {
        var (main, process) = (task.Container, step.Process);
        var namespaces = new LinuxNamespaces { Network = main.Namespaces?.Network, User = main.Namespaces?.User };
        return new ContainerSpec(step.Image ?? main.Image)
        {
            Command = process.Command.Count > 0 ? process.Command : null,
            User = process.User,
            WorkingDir = process.WorkingDir,
            Privileged = process.Privileged,
            Environment = process.Environment.UnionBy(main.Environment, variable => variable.Key).ToDictionary(),
            Secrets = [.. main.Secrets.Where(s => s.IsVariable && !process.Environment.ContainsKey(s.Target))],
            VolumesFrom = task.ContainerName,
            Mounts = [.. main.Mounts.Where(mount => mount.Type == MountType.Tmpfs)],
            Networks = main.Networks,
            Namespaces = task.HostContainer is { } host ? namespaces.WithHostContainer(host) : namespaces,
            Dns = main.Dns,
            ExtraHosts = main.ExtraHosts,
            SecurityOpt = main.SecurityOpt,
            Runtime = main.Runtime,
            Limits = main.Limits,
            Logging = main.Logging,
            StopGracePeriod = main.StopGracePeriod,
            HealthCheck = new HealthCheck(["NONE"]),
        };
    }

    private async Task CreateAsync(AssignedTask task, InitContainer step, string name, CancellationToken ct)
    {
        var init = task with { Container = BuildSpec(task, step) };
        var filled = await TaskPlaceholderExpander.FillAsync(init, context.Self, context.Engine, ct);
        init = init with
        {
            Container = await context.Files.AddVariablesAsync(filled, task, context.Self, context.Engine, ct),
        };

        // The tag of the task's image may name another one by now.
        var image =
            init.Container.Image == task.Container.Image
                ? (await context.Engine.Containers.InspectAsync(task.ContainerName, ct)).Image
                : init.Container.Image;
        await new ContainerCreator(context, log).CreateAsync(
            init,
            name,
            image,
            GantryObjectLabels.CreateForInitContainer(context.ClusterId, task),
            ct
        );
    }

    /// <returns>The exit code.</returns>
    private async Task<int> RunToEndAsync(string name, CancellationToken ct)
    {
        if ((await InspectAsync(name, ct)).Phase == ContainerPhase.Created)
            await context.StartingDnsClients.TrackAsync(() => context.Engine.Containers.StartAsync(name, ct));
        try
        {
            Addresses = (await InspectAsync(name, ct)).Addresses;
            addressesChanged();
            return (await context.Engine.Containers.WaitAsync(name, ct)).ExitCode;
        }
        finally
        {
            Addresses = null;
            addressesChanged();
        }
    }

    private async Task<ObservedTaskContainer> InspectAsync(string name, CancellationToken ct) =>
        ObservedTaskContainer.From(await context.Engine.Containers.InspectAsync(name, ct));

    /// <param name="Message">Which step failed and how, for display.</param>
    /// <param name="Output">The last lines that the step wrote; null if there are none.</param>
    internal sealed record Failure(string Message, string? Output);
}
