using Gantry.Cli.Output;
using Gantry.Client.Routes;
using Gantry.Model.Api;
using Gantry.Model.Tasks;

namespace Gantry.Cli.Commands.Data.Volumes;

/// <summary>
/// Waits until the services of a volume have stopped on its previous data, and are ready on the current data.
/// </summary>
/// <param name="node">The node that has the current data.</param>
internal sealed class VolumeServiceMonitor(CommandContext context, string volume, string node)
{
    private static readonly TimeSpan PollInterval = TimeSpan.FromMilliseconds(250);

    /// <summary>The timeout is long enough for a database to stop and to start.</summary>
    private static readonly TimeSpan Timeout = TimeSpan.FromMinutes(5);

    /// <exception cref="CliException">A service is not ready in time.</exception>
    public async Task WaitAsync(CancellationToken ct)
    {
        var started = context.Time.GetTimestamp();
        var volumes = await context.Api.CallAsync(VolumeApi.List, ct);
        foreach (var service in volumes.Items.Where(item => item.Name == volume).SelectMany(item => item.UsedBy))
        {
            // The server needs a moment between two steps, such as the end of a task and the placement of the next.
            for (var idlePolls = 0; idlePolls < 2; idlePolls = await IsRestartingAsync(service, ct) ? 0 : idlePolls + 1)
            {
                if (context.Time.GetElapsedTime(started) > Timeout)
                {
                    throw new CliException(
                        ExitCode.TimedOut,
                        $"The current data of volume {volume} is on {node}, but service {service} is not ready there yet.",
                        $"To see why: gantry explain {service}"
                    );
                }

                await Task.Delay(PollInterval, context.Time, ct);
            }

            if (
                (await GetTasksAsync(service, ct)).Any(task =>
                    task is { Node: null, Desired: <= DesiredTaskState.Running }
                )
            )
                context.Printer.WriteWarning(
                    $"Service {service} has a task that is not running. To see why: gantry explain {service}"
                );
        }
    }

    // A task without a node may be waiting for another volume, which is the user's next command.
    private async Task<bool> IsRestartingAsync(string service, CancellationToken ct) =>
        (await GetTasksAsync(service, ct)).Any(task =>
            task.Desired >= DesiredTaskState.Shutdown
            || (task is { Desired: DesiredTaskState.Running, InService: false } && task.Node == node)
        );

    private async Task<IEnumerable<TaskItem>> GetTasksAsync(string service, CancellationToken ct)
    {
        var request = TaskApi.List.WithQuery("service", service).WithQuery("all", true);
        var tasks = await context.Api.CallAsync(request, ct);
        return tasks.Items.Where(task => task is { Observed.State: <= TaskState.Running, LostAt: null });
    }
}
