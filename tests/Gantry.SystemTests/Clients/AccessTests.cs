using System.Net;
using System.Net.Http.Headers;
using System.Net.Sockets;
using System.Security.Cryptography.X509Certificates;
using System.Text;
using Gantry.Cli.Client;
using Gantry.SystemTests.Testing;
using Gantry.Testing.Docker;

namespace Gantry.SystemTests.Clients;

/// <summary>Tests access control over the network.</summary>
public sealed class AccessTests(SharedServer shared) : IClassFixture<SharedServer>
{
    private readonly ServerProcess _server = shared.Process;

    [Fact]
    public async Task The_token_in_the_context_file_opens_the_api() =>
        Assert.Equal(HttpStatusCode.OK, await GetStatusAsync("/v1/system", Bearer(Token)));

    [Fact]
    public async Task No_token_is_refused() =>
        Assert.Equal(HttpStatusCode.Unauthorized, await GetStatusAsync("/v1/system", null));

    [Fact]
    public async Task A_wrong_token_is_refused() =>
        Assert.Equal(
            HttpStatusCode.Unauthorized,
            await GetStatusAsync("/v1/system", Bearer(new string([.. Token.Reverse()])))
        );

    [Theory]
    [InlineData("token")]
    [InlineData("access_token")]
    public async Task A_token_in_the_url_is_refused_and_not_logged(string parameter)
    {
        Assert.Equal(HttpStatusCode.Unauthorized, await GetStatusAsync($"/v1/system?{parameter}={Token}", null));
        Assert.DoesNotContain(Token, _server.Log, StringComparison.Ordinal);
    }

    /// <summary>S49.</summary>
    [Fact]
    public void An_unprivileged_user_cannot_read_the_keys_state_or_token()
    {
        var files = Directory
            .EnumerateFiles(_server.DataDirectory, "*", SearchOption.AllDirectories)
            .Append(_server.ConfigPath);

        Assert.Equal(UnixFileMode.None, File.GetUnixFileMode(_server.DataDirectory) & OfOthers);
        Assert.All(files, f => Assert.Equal(UnixFileMode.None, File.GetUnixFileMode(f) & OfOthers));
    }

    /// <summary>S08.</summary>
    [Fact]
    public async Task The_token_does_not_appear_in_the_server_files_or_log()
    {
        var ct = TestContext.Current.CancellationToken;
        var admin = new GantryCommand(_server.Folder) { ["GANTRY_HOST"] = $"unix://{_server.SocketPath}" };
        (await admin.RunAsync(ct, "user", "create", "ci", "--role", "viewer", "--no-password")).ExpectSuccess();
        var token = (await admin.RunAsync(ct, "token", "create", "for-this-test", "--user", "ci"))
            .ExpectSuccess()
            .Output.Trim();
        Assert.Equal(HttpStatusCode.OK, await GetStatusAsync("/v1/system", Bearer(token)));

        Assert.Equal(
            0,
            (await HostTool.TryRunAsync(ct, "grep", "-rlaF", "for-this-test", _server.DataDirectory)).ExitCode
        );
        Assert.Equal(
            1,
            (await HostTool.TryRunAsync(ct, "grep", "-rlaF", token.Split('-')[^1], _server.DataDirectory)).ExitCode
        );
        Assert.DoesNotContain(token.Split('-')[^1], _server.Log, StringComparison.Ordinal);
    }

    /// <summary>S20: without a length, so that the server learns its size only by reading.</summary>
    [Fact]
    public async Task A_body_of_100_MiB_is_refused()
    {
        var ct = TestContext.Current.CancellationToken;
        using var socket = new Socket(AddressFamily.Unix, SocketType.Stream, ProtocolType.Unspecified);
        await socket.ConnectAsync(new UnixDomainSocketEndPoint(_server.SocketPath), ct);
        await using var stream = new NetworkStream(socket);
        using var response = new StreamReader(stream);
        const string Head =
            "PUT /v1/stacks/large HTTP/1.1\r\nHost: localhost\r\nContent-Type: application/json\r\n"
            + "Transfer-Encoding: chunked\r\n\r\n";
        var chunk = Encoding.ASCII.GetBytes($"100000\r\n{new string(' ', 0x100000)}\r\n");

        // The server answers and disconnects during the upload. curl and HttpClient may then report only the broken
        // pipe, so the test reads the socket itself.
        await stream.WriteAsync(Encoding.ASCII.GetBytes(Head), ct);
        await Assert.ThrowsAsync<IOException>(async () =>
        {
            for (var mebibytes = 0; mebibytes < 100; mebibytes++)
                await stream.WriteAsync(chunk, ct);
        });

        Assert.StartsWith("HTTP/1.1 413 ", await response.ReadLineAsync(ct), StringComparison.Ordinal);
    }

    private const UnixFileMode OfOthers =
        UnixFileMode.OtherRead
        | UnixFileMode.OtherWrite
        | UnixFileMode.OtherExecute
        | UnixFileMode.GroupRead
        | UnixFileMode.GroupWrite
        | UnixFileMode.GroupExecute;

    private string Token => Context.Token ?? throw new InvalidOperationException("The context file holds no token.");

    private CliContextFileEntry Context => new CliContextFile(_server.ConfigPath).Load().Contexts.Single();

    private static AuthenticationHeaderValue Bearer(string token) => new("Bearer", token);

    private async Task<HttpStatusCode> GetStatusAsync(string path, AuthenticationHeaderValue? authorization)
    {
        using var handler = new SocketsHttpHandler { UseProxy = false };
        using var authority = X509Certificate2.CreateFromPem(Context.CertificateAuthority);
        handler.SslOptions.CertificateChainPolicy = new X509ChainPolicy
        {
            TrustMode = X509ChainTrustMode.CustomRootTrust,
            CustomTrustStore = { authority },
            RevocationMode = X509RevocationMode.NoCheck,
        };
        using var http = new HttpClient(handler);
        using var request = new HttpRequestMessage(HttpMethod.Get, new Uri(_server.Https, path));
        request.Headers.Authorization = authorization;
        using var response = await http.SendAsync(request, TestContext.Current.CancellationToken);
        return response.StatusCode;
    }
}
