using System.CommandLine;
using System.Globalization;
using System.Net;
using System.Net.Sockets;
using System.Net.WebSockets;
using Gantry.Cli.Commands.Apps.Projects;
using Gantry.Cli.Output;
using Gantry.Client;
using Gantry.Client.Routes;
using Gantry.Host.Streams;
using Gantry.Wire;

namespace Gantry.Cli.Commands.Apps.Tasks;

/// <summary><c>gantry port-forward SERVICE|TASK [LOCAL:]PORT</c></summary>
internal static class PortForwardCommand
{
    private static readonly TimeSpan CheckInterval = TimeSpan.FromSeconds(5);

    public static Command Create(SharedArguments shared)
    {
        var command = new Command(
            "port-forward",
            "Forward a port on this machine's loopback address to a container, until interrupted"
        );
        var subject = command.Declare(
            shared.CreateSubjectArgument(
                "SERVICE|TASK",
                "Where to connect. For a service, each new connection goes to a task that runs then"
            )
        );
        var ports = command.AddArgument(
            "[LOCAL:]PORT",
            "TCP port in the container, after the port on this machine (default: a free one)"
        );
        return command
            .With(shared.Common.Project.Name)
            .WithAction(shared, async (context, ct) =>
            {
                var (local, remote) = ParsePorts(context.Get(ports));
                var (_, qualified) = await new ProjectLocator(context, isChange: true).QualifyAsync(
                    context.Get(subject),
                    ct
                );
                var (name, lookup, connect) = await ResolveAsync(context, qualified, ct);
                connect = connect.WithQuery("port", remote);
                await CheckAccessAsync(context, connect, ct);
                using var stopCts = CancellationTokenSource.CreateLinkedTokenSource(ct);
                Task[] loops =
                [
                    ServeAsync(context, local, $"port {remote} of {name}", connect, stopCts.Token),
                    WaitForRemovalAsync(context, name, lookup, stopCts.Token),
                ];
                var first = await Task.WhenAny(loops);
                await stopCts.CancelAsync();
                await Task.WhenAll(loops).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
                await first;
                return ExitCode.Ok;
            });
    }

    private static (int Local, int Remote) ParsePorts(string text) =>
        text.Split(':')
            .Select(part =>
                ushort.TryParse(part, NumberStyles.None, CultureInfo.InvariantCulture, out var port) ? port : -1
            )
            .ToList() switch
        {
            [> 0 and var remote] => (0, remote),
            [>= 0 and var local, > 0 and var remote] => (local, remote),
            _ => throw CliException.CreateUsageError(
                $"'{text}' is not a port.",
                "Write PORT or LOCAL:PORT, for example 15432:5432."
            ),
        };

    private static async Task<(string Name, ApiRequest Lookup, ApiRequest<WebSocket> Connect)> ResolveAsync(
        CommandContext context,
        string subject,
        CancellationToken ct
    )
    {
        try
        {
            var service = await context.Api.CallAsync(ServiceApi.Get.Bind(subject), ct);
            return (
                service.FullName,
                ServiceApi.Get.Bind($"{service.Id}"),
                TaskApi.ConnectToService.Bind($"{service.Id}")
            );
        }
        catch (CliException ex) when (ex.ExitCode == ExitCode.NotFound)
        {
            // The name of a slot stands for whichever task fills it.
            var task = await context.Api.CallAsync(TaskApi.Get.Bind(subject), ct);
            return (task.Name, TaskApi.Get.Bind(subject), TaskApi.Connect.Bind(subject));
        }
    }

    // The server checks the role and the task before it asks for a WebSocket. Nothing is connected yet.
    private static async Task CheckAccessAsync(CommandContext context, ApiRequest connect, CancellationToken ct)
    {
        try
        {
            await context.Api.SendAsync(connect, ct);
        }
        catch (CliException ex) when (ex.Code == "invalid_request")
        {
            // All that it lacks is the upgrade.
        }
    }

    private static Socket Listen(int port)
    {
        var listener = new Socket(AddressFamily.InterNetwork, SocketType.Stream, ProtocolType.Tcp);
        try
        {
            listener.Bind(new IPEndPoint(IPAddress.Loopback, port));
            listener.Listen();
            return listener;
        }
        catch (SocketException ex)
        {
            listener.Dispose();
            throw new CliException(
                ExitCode.Error,
                $"Cannot listen on 127.0.0.1:{port}: {ex.Message}.",
                "Choose another local port, or leave it out.",
                ex
            );
        }
    }

    private static async Task ServeAsync(
        CommandContext context,
        int port,
        string target,
        ApiRequest<WebSocket> connect,
        CancellationToken ct
    )
    {
        using var listener = Listen(port);
        context.Printer.WriteLine($"Forwarding {listener.LocalEndPoint} to {target}.");
        context.Printer.Flush();
        await SocketAcceptor.RunAsync(listener, socket => ForwardAsync(context, socket, connect, ct), ct);
    }

    // A failure ends only this connection. If it breaks later, its two ends see a reset, as they would without Gantry.
    private static async Task ForwardAsync(
        CommandContext context,
        Socket socket,
        ApiRequest<WebSocket> connect,
        CancellationToken ct
    )
    {
        using (socket)
        {
            try
            {
                socket.NoDelay = true;
                using var tunnel = await TaskTunnel.OpenAsync(context.Api, connect, ct);
                await tunnel.ReadStatusAsync(ct);
                await PortTunnel.RunAsync(socket, tunnel.Stream, ct);

                // Confirms that the worker has all that was sent.
                await tunnel.ReadStatusAsync(ct);
            }
            catch (CliException ex)
            {
                socket.Close(timeout: 0);
                lock (context.Printer)
                    context.Printer.WriteWarning(ex.Message);
            }
        }
    }

    private static async Task WaitForRemovalAsync(
        CommandContext context,
        string name,
        ApiRequest lookup,
        CancellationToken ct
    )
    {
        while (true)
        {
            await Task.Delay(CheckInterval, context.Time, ct);
            try
            {
                await context.Api.SendAsync(lookup, ct);
            }
            catch (CliException ex) when (ex.ExitCode == ExitCode.NotFound)
            {
                throw new CliException(ExitCode.NotFound, $"{name} was removed.");
            }
            catch (CliException)
            {
                // The managers may come back. Until then, each new connection reports the reason.
            }
        }
    }
}
