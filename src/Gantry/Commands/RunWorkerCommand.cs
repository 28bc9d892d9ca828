using System.CommandLine;
using Gantry.Cli.Output;
using Gantry.Hosting;
using Gantry.Model.Nodes;

namespace Gantry.Commands;

/// <summary>
/// <c>gantry worker</c>: flags override <c>GANTRY_*</c> variables, which override the configuration file.
/// </summary>
internal static class RunWorkerCommand
{
    public static Command Create(CliEnvironment environment)
    {
        var options = new NodeOptions(NodeRole.Worker);
        var command = new Command("worker", "Run a worker, which makes this machine a node of a cluster")
        {
            UninstallCommands.CreateForWorker(environment),
        };
        options.AddTo(command);
        command.SetAction(
            async (parseResult, ct) =>
            {
                var settings = options.Read(options.ReadConfiguration(parseResult, environment));
                using var process = new NodeProcess(settings, environment);
                return await process.RunAsync(NodeRole.Worker, ct);
            }
        );
        return command;
    }
}
