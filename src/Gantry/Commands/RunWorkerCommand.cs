using System.CommandLine;
using Gantry.Model.Ids;
using Gantry.Model.Nodes;
using Gantry.Output;
using Gantry.Roles;
using Gantry.Worker.Docker;
using Gantry.Worker.Docker.Mapping;
using Gantry.Worker.Networking;
using Gantry.Worker.Networking.Mesh;
using Gantry.Worker.Session.Https;
using Gantry.Worker.Tasks;
using Microsoft.Extensions.Logging.Abstractions;

namespace Gantry.Commands;

/// <summary><c>gantry worker</c>: settings come from flags, then <c>GANTRY_*</c>, then the configuration file, as for the server.</summary>
internal static class RunWorkerCommand
{
    public static Command Create(CliEnvironment environment)
    {
        var machine = new ServerAndWorkerOptions();
        var join = ServerAndWorkerOptions.Text("--join", "Address of a manager; only needed for the first start", "https://HOST:4000");
        var token = ServerAndWorkerOptions.Text("--token", "Join token from 'gantry node token create'. To hide it from the process list, set GANTRY_TOKEN instead", "TOKEN");
        var config = ServerAndWorkerOptions.Config();
        var command = new Command("worker", "Run a worker, which makes this machine a node of a cluster") { config, join, token, WorkerUninstallCommand.Create(environment) };
        machine.AddTo(command);
        command.SetAction((parsed, ct) =>
        {
            var values = new LayeredConfiguration(parsed, environment, ServerConfigFile.Read(parsed.GetValue(config), [.. machine.Names, ServerAndWorkerOptions.NameOf(join), ServerAndWorkerOptions.NameOf(token)]));
            var settings = machine.Read(values);
            return new StandaloneWorkerRunner(settings, values.Given(join) is { } manager ? AddressOf("--join", manager) : null, TokenOf(values.Given(token)), environment).RunAsync(ct);
        });
        return command;
    }

    /// <exception cref="CliException">Not a valid address; the message names the option.</exception>
    public static Uri AddressOf(string option, string text)
    {
        var whole = text.Contains("://", StringComparison.Ordinal) ? text : $"https://{text}";
        return Uri.TryCreate(whole, UriKind.Absolute, out var address) && address.Scheme == Uri.UriSchemeHttps && address.AbsolutePath == "/"
            ? address
            : throw CliException.Usage($"{option} '{text}' is not a valid manager address.", "Use an address such as https://192.0.2.1:4000. 'gantry node token create' prints the correct one.");
    }

    // Do not print the token: messages end up in logs.
    private static EncodedJoinToken? TokenOf(string? text)
    {
        if (text is null)
            return null;
        return EncodedJoinToken.TryParse(text.Trim(), out var token)
            ? token
            : throw CliException.Usage("--token is not a valid join token, or is incomplete.", "Join tokens start with gantry-join-1-. Create one on a manager: gantry node token create");
    }
}

/// <summary><c>gantry worker uninstall</c></summary>
internal static class WorkerUninstallCommand
{
    public static Command Create(CliEnvironment environment)
    {
        var dataDir = ServerAndWorkerOptions.Text("--data-dir", "Data directory of the worker (default /var/lib/gantry)", "DIR");
        var engine = ServerAndWorkerOptions.Text("--engine", "Docker Engine socket (default: DOCKER_HOST, then /var/run/docker.sock)", "unix://PATH");
        var yes = new Option<bool>("--yes", "-y") { Description = "Do not ask for confirmation" };
        var command = new Command("uninstall", "Remove everything that a stopped worker created on this machine: containers, secrets, networks, firewall rules, the mesh network and the data directory. Images and volumes are not removed")
        {
            dataDir, engine, yes,
        };
        command.SetAction(async (parsed, ct) =>
        {
            var values = new LayeredConfiguration(parsed, environment, new Dictionary<string, string>());
            var folder = Path.GetFullPath(values.Value(dataDir, "/var/lib/gantry"));
            var node = new NodeCredentialsStore(folder).Read() ?? throw new CliException(ExitCode.NotFound, $"{folder} is not the data directory of a worker.", "Specify the data directory with --data-dir.");
            using var held = await WorkerSingleInstanceLock.TakeAsync(folder, TimeSpan.Zero, TimeProvider.System, ct);
            var printer = new Printer(environment);
            if (!parsed.GetValue(yes) && !await ConfirmationPrompt.OfAsync(printer, $"Remove all containers of node {node.Name} and the data directory {folder}?", ct))
                return ExitCode.Error;

            using var docker = new DockerEngine(EngineAddress.From(values.Given(engine), values.Variable("DOCKER_HOST")), TimeProvider.System);
            var (containers, networks) = await RemoveAsync(docker, node.ClusterId, ct);
            await new PortRouteReconciler(node.ClusterId[..RandomId.ShownLength], NullLogger<PortRouteReconciler>.Instance).RemoveAllAsync(ct);
            await new MeshInterface(WorkerComponents.MeshNameOf(node.Id), key: null).RemoveAsync(ct);
            TaskSecretFiles.RemoveFolder(TaskSecretFiles.FolderOf(node.Id));
            Directory.Delete(folder, recursive: true);
            printer.Line($"Removed {containers} containers, {networks} networks, the firewall rules and the data directory {folder}.");
            printer.Note($"The cluster still lists the node. Remove it with 'gantry node rm {node.Name}'.");
            return ExitCode.Ok;
        });
        return command;
    }

    private static async Task<(int Containers, int Networks)> RemoveAsync(DockerEngine engine, string clusterId, CancellationToken ct)
    {
        var ours = EngineObjectFilter.Label($"{GantryObjectLabels.Cluster}={clusterId}");
        var containers = await engine.Containers.ListAsync(ours, all: true, ct);
        foreach (var container in containers)
            await engine.Containers.RemoveAsync(container.Id, force: true, volumes: false, ct);
        var networks = await engine.Networks.ListAsync(ours, ct);
        foreach (var network in networks)
            await engine.Networks.RemoveAsync(network.Id, ct);
        return (containers.Count, networks.Count);
    }
}
