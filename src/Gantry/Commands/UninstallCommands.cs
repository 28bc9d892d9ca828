using System.CommandLine;
using Gantry.Cli.Commands;
using Gantry.Cli.Output;
using Gantry.Hosting;
using Gantry.Nodes;
using Gantry.Worker.Docker;
using Gantry.Worker.Networking;

namespace Gantry.Commands;

/// <summary><c>gantry worker uninstall</c> and <c>gantry server uninstall</c></summary>
internal static class UninstallCommands
{
    public static Command CreateForWorker(CliEnvironment environment) =>
        Create(
            environment,
            "worker",
            "Remove everything that a stopped worker created on this machine: containers, secrets, networks, firewall rules, the mesh network and the data directory. Images and volumes are not removed",
            (uninstaller, ct) => uninstaller.UninstallWorkerAsync(ct)
        );

    public static Command CreateForServer(CliEnvironment environment) =>
        Create(
            environment,
            "server",
            "Remove the containers, networks and firewall rules of a stopped server. Volumes, images, backups, keys and the cluster's state are kept",
            (uninstaller, ct) => uninstaller.UninstallServerAsync(ct)
        );

    private static Command Create(
        CliEnvironment environment,
        string role,
        string description,
        Func<NodeUninstaller, CancellationToken, Task<int>> run
    )
    {
        var dataDir = TextOption.Create("--data-dir", $"Data directory of the {role} (default /var/lib/gantry)", "DIR");
        var engine = TextOption.Create(
            "--engine",
            "Docker Engine socket (default: DOCKER_HOST, then /var/run/docker.sock)",
            "unix://PATH"
        );
        var yes = new Option<bool>("--yes", "-y") { Description = "Do not ask for confirmation" };
        var command = new Command("uninstall", description) { dataDir, engine, yes };
        command.SetAction(
            async (parseResult, ct) =>
            {
                var configuration = new LayeredConfiguration(
                    parseResult,
                    environment,
                    new Dictionary<string, string>()
                );
                var uninstaller = new NodeUninstaller(
                    Path.GetFullPath(configuration.GetValue(dataDir, "/var/lib/gantry")),
                    EngineAddress.From(configuration.FindValue(engine), configuration.GetVariable("DOCKER_HOST")),
                    new Printer(environment),
                    asks: !parseResult.GetValue(yes)
                );
                try
                {
                    return await run(uninstaller, ct);
                }
                catch (NodeException ex)
                {
                    throw NodeProcess.ToCliException(ex);
                }
                catch (Exception ex) when (ex is EngineException or NetworkingException)
                {
                    throw new CliException(
                        ExitCode.Error,
                        ex.Message,
                        "Fix the problem, then run the same command again.",
                        ex
                    );
                }
            }
        );
        return command;
    }
}
