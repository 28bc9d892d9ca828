using System.Diagnostics;
using System.Net;
using System.Text;
using Gantry.Host.Files;
using Gantry.Host.Processes;
using Microsoft.AspNetCore.Builder;
using Microsoft.AspNetCore.Hosting;
using Microsoft.AspNetCore.Http;

namespace Gantry.Testing;

/// <summary>Serves repositories on loopback with the real <c>git http-backend</c>. A commit to one is visible at once.</summary>
internal sealed class GitServer : IAsyncDisposable
{
    private readonly WorkFolder _folder = new("git-server");
    private readonly WebApplication _app;
    private int _requests;
    private int _downloads;

    private GitServer()
    {
        var builder = WebApplication.CreateEmptyBuilder(new());
        builder.WebHost.UseKestrelCore().ConfigureKestrel(kestrel => kestrel.Listen(IPAddress.Loopback, port: 0));
        _app = builder.Build();
        _app.Run(ServeAsync);
    }

    /// <summary>The password that each request needs; null if none.</summary>
    public string? Token { get; set; }

    /// <summary>The name that goes with the <see cref="Token"/>.</summary>
    public string User { get; set; } = "git";

    /// <summary>Whether it serves a repository only under its name with <c>.git</c>, and redirects there, as GitLab does.</summary>
    public bool NeedsGitSuffix { get; set; }

    /// <summary>Where all requests are redirected to; null if they are served.</summary>
    public string? Redirect { get; set; }

    /// <summary>Whether it ignores the client's request for a newer protocol, as a stock SSH server does.</summary>
    public bool UsesFirstProtocol { get; set; }

    /// <summary>The API for commit statuses; null if the server has none.</summary>
    public CommitStatusApi? Api { get; set; }

    public int Requests => _requests;

    /// <summary>Counts the responses that had the objects of a commit.</summary>
    public int Downloads => _downloads;

    public string Authority => new Uri(_app.Urls.Single()).Authority;

    public static async Task<GitServer> StartAsync()
    {
        var server = new GitServer();
        await server._app.StartAsync(CancellationToken.None);
        return server;
    }

    public string GetUrl(string repository = "shop") => $"http://{Authority}/{repository}";

    public string GetPath(string file, string repository = "shop") => _folder.GetPath($"{repository}/{file}");

    /// <summary>Writes files, commits them with everything else in the folder, and returns the hash.</summary>
    public async Task<string> CommitAsync(
        string subject,
        (string Path, string Text)[] files,
        string repository = "shop"
    )
    {
        foreach (var (path, text) in files)
            _folder.Write($"{repository}/{path}", text);
        return await RunAsync(
            $"git init -qb main; git add -A; git commit -q --allow-empty -m '{subject}'; git rev-parse HEAD",
            repository
        );
    }

    /// <summary>Points a branch at a new commit that is <c>main</c> with another <c>compose.yaml</c>, and returns the hash.</summary>
    public Task<string> CommitToBranchAsync(string branch, string compose) =>
        RunAsync(
            $"""
            export GIT_INDEX_FILE=.git/branch-index
            git read-tree main
            git update-index --add --cacheinfo "100644,$(git hash-object -w '{_folder.Write(
                "branch.yaml",
                compose
            )}'),compose.yaml"
            git update-ref 'refs/heads/{branch}' "$(git commit-tree "$(git write-tree)" -p main -m 'Change {branch}')"
            git rev-parse 'refs/heads/{branch}'
            """
        );

    /// <summary>Runs a shell script in a repository.</summary>
    public async Task<string> RunAsync(string script, string repository = "shop")
    {
        var start = new ProcessStartInfo("sh", ["-ec", script]) { WorkingDirectory = _folder.GetPath(repository) };
        foreach (
            var name in (string[])["GIT_AUTHOR_NAME", "GIT_AUTHOR_EMAIL", "GIT_COMMITTER_NAME", "GIT_COMMITTER_EMAIL"]
        )
            start.Environment[name] = "ana@example.com";
        var result = await RunAsync(start, Stream.Null);
        return result.IsOk ? result.Output.Trim() : throw new InvalidOperationException($"{script}: {result.Errors}");
    }

    public async ValueTask DisposeAsync()
    {
        await _app.DisposeAsync();
        _folder.Dispose();
    }

    private static Task<ProcessResult> RunAsync(ProcessStartInfo start, Stream input)
    {
        start.Environment["GIT_CONFIG_GLOBAL"] = "/dev/null";
        return ChildProcess.RunAsync(
            start,
            input,
            TimeSpan.FromMinutes(1),
            TimeProvider.System,
            CancellationToken.None
        );
    }

    private string RemoveSuffix(string path) =>
        NeedsGitSuffix ? path.Replace(".git/", "/", StringComparison.Ordinal) : path;

    private string? FindRedirect(string path)
    {
        if (Redirect is not null)
            return $"{Redirect}{path}";
        var lacksSuffix = NeedsGitSuffix && RemoveSuffix(path) == path;
        return lacksSuffix ? path.Replace("/info/refs", ".git/info/refs", StringComparison.Ordinal) : null;
    }

    private async Task ServeAsync(HttpContext http)
    {
        Interlocked.Increment(ref _requests);
        var request = http.Request;
        var path = request.Path.Value!;
        if (FindRedirect(path) is { } target)
        {
            http.Response.Redirect($"{target}{request.QueryString}");
            return;
        }

        if (Api is not null && request.Path.StartsWithSegments("/api", StringComparison.Ordinal))
        {
            await Api.ServeAsync(http);
            return;
        }

        if (
            Token is not null
            && request.Headers.Authorization
                != $"Basic {Convert.ToBase64String(Encoding.UTF8.GetBytes($"{User}:{Token}"))}"
        )
        {
            (http.Response.StatusCode, http.Response.Headers.WWWAuthenticate) = (401, "Basic");
            return;
        }

        var start = new ProcessStartInfo("git", "http-backend")
        {
            StandardOutputEncoding = Encoding.Latin1,
            Environment =
            {
                ["GIT_PROJECT_ROOT"] = _folder.FullPath,
                ["GIT_HTTP_EXPORT_ALL"] = "1",
                ["GIT_PROTOCOL"] = UsesFirstProtocol ? "" : request.Headers["Git-Protocol"],
                ["HTTP_CONTENT_ENCODING"] = request.Headers.ContentEncoding,
                ["CONTENT_TYPE"] = request.ContentType,
                ["REQUEST_METHOD"] = request.Method,
                ["PATH_INFO"] = RemoveSuffix(path),
                ["QUERY_STRING"] = request.QueryString.Value?.TrimStart('?'),
            },
        };
        var parts = (await RunAsync(start, request.Body)).Output.Split("\r\n\r\n", 2);
        foreach (var header in parts[0].Split("\r\n").Select(line => line.Split(": ", 2)))
            http.Response.Headers[header[0]] = header[1];
        http.Response.StatusCode = http.Response.Headers.ContainsKey("Status") ? 404 : 200;
        if (parts[^1].Contains("PACK", StringComparison.Ordinal))
            Interlocked.Increment(ref _downloads);
        await http.Response.Body.WriteAsync(Encoding.Latin1.GetBytes(parts[^1]), http.RequestAborted);
    }
}
