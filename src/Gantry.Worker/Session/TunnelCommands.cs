using System.Formats.Tar;
using System.Net.Sockets;
using Gantry.Host.Files;
using Gantry.Model.Ids;
using Gantry.Model.Nodes;
using Gantry.Model.Threading;
using Gantry.Wire;
using Gantry.Worker.Commands;
using Gantry.Worker.Docker;
using Gantry.Worker.Docker.Wire;
using Gantry.Worker.Tasks;
using Gantry.Worker.Volumes.Files;

namespace Gantry.Worker.Session;

/// <summary>The commands that connect a client with a port or the files of a container. They need no tool in its image.</summary>
internal sealed class TunnelCommands(IEngine engine, NodeTaskReconciler tasks, string workFolder, TimeProvider time)
{
    private static readonly TimeSpan ConnectTimeout = TimeSpan.FromSeconds(10);

    // The engine mounts these into every container.
    private static readonly string[] KernelFolders = ["/dev", "/proc", "/sys"];

    public void AddTo(NodeCommandTable commands)
    {
        commands.AddStream<NodeCommand.Connect>(
            (command, stream, ct) =>
                ServeAsync(command.TaskId, stream, container => ConnectAsync(container, command.Port, stream, ct), ct)
        );
        commands.AddStream<NodeCommand.SendFiles>(
            (command, stream, ct) =>
                ServeAsync(command.TaskId, stream, container => SendFilesAsync(container, command.Path, stream, ct), ct)
        );
        commands.AddStream<NodeCommand.ReceiveFiles>(
            (command, stream, ct) =>
                ServeAsync(
                    command.TaskId,
                    stream,
                    container => ReceiveFilesAsync(container, command.Path, stream, ct),
                    ct
                )
        );
    }

    /// <param name="run">Returns the last status for the client; null to break the stream off.</param>
    private async Task ServeAsync(
        TaskId task,
        Stream stream,
        Func<ContainerDetails, Task<TunnelStatus?>> run,
        CancellationToken ct
    )
    {
        TunnelStatus? status;
        try
        {
            status =
                tasks.Find(task) is { Container.Id: { } id }
                && await engine.Containers.InspectAsync(id, ct) is { State.Pid: > 0 } container
                    ? await run(container)
                    : new("The container of the task is no longer running.");
        }
        catch (Exception ex) when (ex is EngineException or IOException)
        {
            status = new(ex.Message);
        }

        if (status is null)
            return;

        // The client closes first, or the end of the data could be lost on its way.
        await stream.WriteMessageAsync(status, ct);
        await stream.CopyToAsync(Stream.Null, ct).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
    }

    private async Task<TunnelStatus?> ConnectAsync(
        ContainerDetails container,
        int port,
        Stream stream,
        CancellationToken ct
    )
    {
        Socket socket;
        try
        {
            socket = await TimeoutRunner.RunAsync(
                ConnectTimeout,
                time,
                token => ContainerDialer.ConnectAsync(container, port, token),
                ct
            );
        }
        catch (Exception ex)
            when (ex is SocketException or TimeoutException or IOException or UnauthorizedAccessException)
        {
            return new($"Cannot connect to port {port} in the container: {ex.Message.TrimEnd('.')}.");
        }

        using (socket)
        {
            await stream.WriteMessageAsync(new TunnelStatus(), ct);
            return await TryRelayAsync(socket, stream, ct) ? new() : null;
        }
    }

    // A reset by either side is an ordinary end of a connection.
    private static async Task<bool> TryRelayAsync(Socket socket, Stream stream, CancellationToken ct)
    {
        var tunnel = PortTunnel.RunAsync(socket, stream, ct);
        await tunnel.ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        return tunnel.IsCompletedSuccessfully;
    }

    private async Task<TunnelStatus?> SendFilesAsync(
        ContainerDetails container,
        string path,
        Stream stream,
        CancellationToken ct
    )
    {
        if (FindHiddenMount(container, path) is { } refusal)
            return refusal;
        using var folder = new ScratchFolder(workFolder);
        await using var file = File.Create(folder.DataPath);
        await using (var archive = await engine.Containers.ReadFilesAsync(container.Id, path, ct))
            await SpoolAsync(archive, file, ct);
        await stream.WriteMessageAsync(new TunnelStatus(), ct);
        var blocks = new ChunkedStreamWriter(stream);
        await file.CopyToAsync(blocks, ct);
        await blocks.EndAsync(ct);
        return new();
    }

    private async Task<TunnelStatus?> ReceiveFilesAsync(
        ContainerDetails container,
        string path,
        Stream stream,
        CancellationToken ct
    )
    {
        if (FindHiddenMount(container, path) is { } refusal)
            return refusal;
        var isFolder = await IsFolderAsync(container.Id, path, ct);
        await stream.WriteMessageAsync(new TunnelStatus(IsFolder: isFolder), ct);
        using var folder = new ScratchFolder(workFolder);
        await using var file = File.Create(folder.DataPath);
        await SpoolAsync(new ChunkedStreamReader(stream), file, ct);
        if (!await IsCompleteAsync(file, ct))
            return new("The input is not a complete, uncompressed tar archive. Nothing was copied.");
        var target = isFolder ? path : Path.GetDirectoryName(path.TrimEnd('/')) ?? "/";
        await engine.Containers.WriteFilesAsync(container.Id, target, file, keepsTypes: true, ct);
        return new();
    }

    // The engine locks a container while it copies, which stops its health checks. So it must not wait for a client.
    private async Task SpoolAsync(Stream archive, FileStream file, CancellationToken ct)
    {
        await archive.CopyToAsync(new DiskReserveStream(file, new DriveInfo(workFolder), DiskBudget.Deploy), ct);
        file.Position = 0;
    }

    private async Task<bool> IsFolderAsync(string container, string path, CancellationToken ct)
    {
        try
        {
            await using var archive = await engine.Containers.ReadFilesAsync(container, $"{path.TrimEnd('/')}/.", ct);
            return true;
        }
        catch (EngineException ex)
            when (ex.IsNotFound || ex.Reason.Contains("not a directory", StringComparison.Ordinal))
        {
            return false;
        }
    }

    // The engine would report success, but copy beneath the mount, where the container does not look.
    private static TunnelStatus? FindHiddenMount(ContainerDetails container, string path)
    {
        var root = $"/proc/{container.State.Pid}/root";
        var real = $"{SymbolicLinkResolver.Resolve(path, root)}/";
        return
            KernelFolders
                .Concat(container.HostConfig.Tmpfs?.Keys ?? [])
                .FirstOrDefault(mount =>
                    real.StartsWith(
                        $"{SymbolicLinkResolver.Resolve(mount, root).TrimEnd('/')}/",
                        StringComparison.Ordinal
                    )
                )
                is { } hidden
            ? new(
                $"{hidden} is in the container's memory, where Docker cannot copy files. Use gantry exec with cat or tar."
            )
            : null;
    }

    // The engine would replace a file with the part of it that an archive has.
    private static async Task<bool> IsCompleteAsync(FileStream archive, CancellationToken ct)
    {
        try
        {
            await using var reader = new TarReader(archive, leaveOpen: true);
            while (await reader.GetNextEntryAsync(copyData: false, ct) is not null) { }
            archive.Position = 0;
            return archive.Length > 0;
        }
        catch (Exception ex)
            when (ex is EndOfStreamException or InvalidDataException or FormatException or NotSupportedException)
        {
            return false;
        }
    }
}
