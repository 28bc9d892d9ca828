using System.Collections.Concurrent;
using System.Text.Json.Nodes;
using Microsoft.AspNetCore.Http;

namespace Gantry.Testing;

/// <summary>Answers as the commit status API of Gitea or GitLab does, for the repository <c>shop</c>.</summary>
internal sealed class CommitStatusApi(bool isGitLab = false)
{
    private readonly ConcurrentQueue<(string Commit, string Name, string State, string? Link)> _posted = [];

    public string Token { get; set; } = "status-token";

    /// <summary>The status with which every request is answered; null if they are served.</summary>
    public int? Failure { get; set; }

    /// <summary>Whether it stores a status, but answers as a proxy that has lost the connection.</summary>
    public bool LosesAnswers { get; set; }

    /// <summary>Returns the link of the last status of a commit.</summary>
    public string? FindLink(string commit) => _posted.Last(status => status.Commit == commit).Link;

    /// <summary>Returns the states that a commit has had, oldest first; a success with its link.</summary>
    public List<string> List(string commit, string stack = "shop") =>
        [
            .. _posted
                .Where(status => status.Commit == commit && status.Name == $"gantry/{stack}")
                .Select(status => status.State == "success" ? $"{status.State} {status.Link}".TrimEnd() : status.State),
        ];

    public async Task ServeAsync(HttpContext http)
    {
        var (request, root) = (http.Request, isGitLab ? "/api/v4/projects/shop" : "/api/v1/repos/shop");
        http.Response.ContentType = "application/json";
        if (Failure is not null || request.Headers.Authorization != $"Bearer {Token}")
            http.Response.StatusCode = Failure ?? StatusCodes.Status401Unauthorized;
        else if (
            request.Method == "POST"
            && request.Path.StartsWithSegments($"{root}/statuses", StringComparison.Ordinal, out var rest)
        )
            await PostAsync(http, rest.Value![1..]);
        else if (request.Path != root)
            http.Response.StatusCode = StatusCodes.Status404NotFound;
    }

    private async Task PostAsync(HttpContext http, string commit)
    {
        var body = (await JsonNode.ParseAsync(http.Request.Body, cancellationToken: http.RequestAborted))!;
        var (name, state) = ((string)body[isGitLab ? "name" : "context"]!, (string)body["state"]!);
        if (isGitLab && state == "pending" && List(commit, name["gantry/".Length..]) is [.., "pending"])
        {
            http.Response.StatusCode = StatusCodes.Status400BadRequest;
            await http.Response.WriteAsync(
                """{"message": "Cannot transition status via :enqueue from :pending"}""",
                http.RequestAborted
            );
            return;
        }

        _posted.Enqueue((commit, name, state, (string?)body["target_url"]));
        http.Response.StatusCode = LosesAnswers ? StatusCodes.Status502BadGateway : StatusCodes.Status201Created;
    }
}
