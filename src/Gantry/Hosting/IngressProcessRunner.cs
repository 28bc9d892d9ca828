using System.Globalization;
using System.Net;
using Gantry.Cli.Output;
using Gantry.Host.Files;
using Gantry.Ingress.Hosting;
using Microsoft.Extensions.Logging;

namespace Gantry.Hosting;

/// <summary>The two processes of a node's ingress. A worker starts the supervisor, which starts the server.</summary>
internal static class IngressProcessRunner
{
    /// <param name="owner">The node's data folder.</param>
    public static async Task<int> SuperviseAsync(
        string folder,
        string owner,
        IPEndPoint? http,
        IPEndPoint? https,
        CancellationToken ct
    )
    {
        NativeMethods.BeginSession();
        _ = NativeMethods.RaiseOpenFiles();
        NativeMethods.RedirectStandardStreams(Path.Combine(owner, "ingress.log"));
        using var logs = ServerLoggerFactory.Create();
        using var supervisor = new IngressServerSupervisor(
            new IngressRuntimeFolder(folder),
            owner,
            http,
            https,
            TimeProvider.System,
            logs.CreateLogger<IngressServerSupervisor>()
        );
        await supervisor.RunAsync(ct);
        return ExitCode.Ok;
    }

    /// <param name="owner">The node's data folder.</param>
    /// <param name="http">The descriptor of the listening HTTP socket, or null.</param>
    /// <param name="https">Like <paramref name="http"/>, for HTTPS.</param>
    public static async Task<int> ServeAsync(
        string folder,
        string owner,
        string? http,
        string? https,
        CancellationToken ct
    )
    {
        // .NET builds no certificate chain without a home directory, and the proxy's user has no account that names one.
        Environment.SetEnvironmentVariable("HOME", "/nonexistent");
        using var logs = ServerLoggerFactory.CreateOnErrorStream();
        ProcessLimits.Prepare(logs, dropsPrivileges: true);
        using var finished = CancellationTokenSource.CreateLinkedTokenSource(ct);
        using var server = new IngressServer(
            new IngressRuntimeFolder(folder),
            owner,
            new IngressSocketDescriptors(ParseDescriptor(http), ParseDescriptor(https)),
            TimeProvider.System,
            logs
        );
        var running = server.RunAsync(() => Console.Out.WriteLine(IngressServerProcess.Ready), finished.Token);

        // The supervisor closes standard input to stop this process; the kernel closes it if the supervisor dies.
        await Task.WhenAny(running, Console.OpenStandardInput().ReadAsync(new byte[1], ct).AsTask());
        await finished.CancelAsync();
        await running;
        return ExitCode.Ok;
    }

    private static ulong? ParseDescriptor(string? text) =>
        text is null ? null : ulong.Parse(text, CultureInfo.InvariantCulture);
}
