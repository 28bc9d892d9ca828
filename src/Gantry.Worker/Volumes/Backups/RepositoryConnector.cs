using System.Net.Sockets;
using Gantry.Host.Files;
using Gantry.Host.Restic;
using Gantry.Host.Streams;
using Gantry.Model.Backups;
using Gantry.Model.Ids;

namespace Gantry.Worker.Volumes.Backups;

/// <summary>Lets this node's restic reach a repository: directly, or on the leader through the node's own link.</summary>
/// <param name="getNode">Returns the node whose certificate the link uses; null in the process of a single manager.</param>
/// <param name="connect">Opens a connection for HTTP/1.1 to the leader's API.</param>
internal sealed class RepositoryConnector(
    ResticProgram program,
    Func<NodeId?> getNode,
    Func<CancellationToken, Task<Stream>> connect
)
{
    public string WorkFolder => program.WorkFolder;

    /// <exception cref="ResticException">Neither this node nor the leader has restic.</exception>
    public async Task<T> RunAsync<T>(
        RepositoryAccess repository,
        Func<ResticClient, Task<T>> work,
        CancellationToken ct
    )
    {
        if (await program.FindAsync(ct) is null && getNode() is { } node)
            await DownloadProgramAsync(node, ct);
        if (repository.NameOnLeader is not { } name)
            return await work(await program.OpenAsync(repository, ct));

        // The path of a socket is too short for some data directories.
        var folder = Directory.CreateTempSubdirectory("gantry-");
        var path = Path.Combine(folder.FullName, "leader");
        using var doneCts = CancellationTokenSource.CreateLinkedTokenSource(ct);
        var accepting = ListenAsync(path, doneCts.Token);
        try
        {
            var url = $"rest:http+unix://{path}:{RepositoryGatewayPath.GetRepository(getNode(), name)}";
            return await work(await program.OpenAsync(repository with { Url = url }, ct));
        }
        finally
        {
            await doneCts.CancelAsync();
            await accepting.ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
            folder.Delete(recursive: true);
        }
    }

    private async Task ListenAsync(string path, CancellationToken ct)
    {
        using var listener = new Socket(AddressFamily.Unix, SocketType.Stream, ProtocolType.Unspecified);
        listener.Bind(new UnixDomainSocketEndPoint(path));
        listener.Listen();
        await SocketAcceptor.RunAsync(listener, socket => ForwardAsync(socket, ct), ct);
    }

    // If either side fails, restic sees a closed connection, and retries or says so.
    private async Task ForwardAsync(Socket socket, CancellationToken ct)
    {
        await using var client = new NetworkStream(socket, ownsSocket: true);
        await using var leader = await connect(ct);
        await DuplexStream.JoinAsync(client, leader, ct);
    }

    private async Task DownloadProgramAsync(NodeId node, CancellationToken ct)
    {
        using var handler = new SocketsHttpHandler
        {
            UseProxy = false,
            ConnectCallback = async (_, token) => await connect(token),
        };
        using var http = new HttpClient(handler) { Timeout = Timeout.InfiniteTimeSpan };
        using var response = await http.GetAsync(
            new Uri($"http://localhost{RepositoryGatewayPath.GetProgram(node)}"),
            ct
        );
        if (!response.IsSuccessStatusCode)
            throw new ResticException($"{ResticProgram.MissingMessage} The leader has none for its architecture.");
        DurableFile.Write(program.DownloadPath, await response.Content.ReadAsByteArrayAsync(ct));
        File.SetUnixFileMode(program.DownloadPath, UnixFileMode.UserRead | UnixFileMode.UserExecute);
    }
}
