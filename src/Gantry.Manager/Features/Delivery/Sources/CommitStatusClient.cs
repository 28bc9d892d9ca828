using System.Net;
using System.Net.Http.Headers;
using System.Text;
using System.Text.Json.Nodes;
using Gantry.Model.Sources;

namespace Gantry.Manager.Features.Delivery.Sources;

/// <summary>
/// Posts commit statuses to the API of a git server. The token goes only to the host of the repository, and no redirect is followed.
/// Every failure is a <see cref="GitException"/>.
/// </summary>
/// <remarks>source: GitHub, "Create a commit status"; GitLab, "Set commit pipeline status"</remarks>
internal sealed class CommitStatusClient(string token, TimeProvider time)
{
    private const int MaxResponseBytes = 1 << 20;

    /// <summary>GitHub refuses a longer one.</summary>
    private const int MaxDescriptionLength = 140;

    private static readonly TimeSpan Timeout = TimeSpan.FromSeconds(15);

    /// <summary>Returns where each kind of server would have a repository in its API.</summary>
    public static List<CommitStatusReporting> ListCandidates(GitUrl url)
    {
        var origin = url.IsSsh ? $"https://{url.Host}" : $"{url.Scheme}://{url.Authority}";
        var path = url.Path.Trim('/');
        var parts = (path.EndsWith(".git", StringComparison.Ordinal) ? path[..^".git".Length] : path).Split('/');
        var repository = string.Join('/', parts.TakeLast(2));
        if (url.Host is "github.com" or "ssh.github.com")
            return [new($"https://api.github.com/repos/{repository}", IsGitLab: false)];

        // Gitea may be served below a path. In GitLab, further parts of the path are subgroups.
        var giteaRoot = string.Join('/', parts.SkipLast(2).Prepend(origin));
        return
        [
            new($"{giteaRoot}/api/v1/repos/{repository}", IsGitLab: false),
            new($"{origin}/api/v4/projects/{string.Join("%2F", parts)}", IsGitLab: true),
            new($"{origin}/api/v3/repos/{repository}", IsGitLab: false),
        ];
    }

    /// <summary>Finds the API that shows the repository to this token.</summary>
    public async Task<CommitStatusReporting> DetectAsync(GitUrl url, CancellationToken ct)
    {
        List<string> answers = [];
        foreach (var candidate in ListCandidates(url))
        {
            using var response = await SendAsync(HttpMethod.Get, candidate.RepositoryUrl, body: null, ct);
            // A server may answer any unknown path with its login page.
            if (
                response is { StatusCode: HttpStatusCode.OK, Content.Headers.ContentType.MediaType: "application/json" }
            )
                return candidate;
            answers.Add($"{candidate.RepositoryUrl} answered with status {(int)response.StatusCode}");
        }

        throw new GitException(
            $"The status token cannot read the repository through the API of GitHub, Gitea, Forgejo or GitLab: {string.Join(", ", answers)}. Check the token and its scopes."
        );
    }

    /// <param name="link">The page that the status leads to; null for none.</param>
    /// <exception cref="GitException"><see cref="GitException.IsPermanent"/> if the server may not know the commit.</exception>
    public async Task PostAsync(
        CommitStatusReporting api,
        string stack,
        CommitStatus status,
        string? link,
        CancellationToken ct
    )
    {
        var body = new JsonObject
        {
            ["state"] = FormatState(status.Outcome, api.IsGitLab),
            [api.IsGitLab ? "name" : "context"] = $"gantry/{status.Preview ?? stack}",
            ["description"] = Describe(status),
        };
        if (link is not null)
            body["target_url"] = link;
        using var response = await SendAsync(
            HttpMethod.Post,
            $"{api.RepositoryUrl}/statuses/{status.Commit}",
            body,
            ct
        );
        if (response.IsSuccessStatusCode || (api.IsGitLab && await IsRepeatedAsync(response, ct)))
            return;

        var code = (int)response.StatusCode;
        var requirement = api.IsGitLab
            ? "has the scope api and, for a protected branch, a role that may merge into it, usually Maintainer"
            : "may write statuses";
        var advice = code is 401 or 403 or 404
            ? $" Check that the token {requirement}, and replace it with: gantry source update {stack} --status-token-file FILE"
            : "";
        throw new GitException($"{new Uri(api.RepositoryUrl).Host} answered with status {code}.{advice}")
        {
            // The answers of GitLab, GitHub and Gitea for an unknown commit.
            IsPermanent = code is 404 or 422 or 500,
        };
    }

    // GitLab refuses to make a pending status pending again.
    private static async Task<bool> IsRepeatedAsync(HttpResponseMessage response, CancellationToken ct) =>
        response.StatusCode == HttpStatusCode.BadRequest
        && (await response.Content.ReadAsStringAsync(ct)).Contains(":enqueue from :pending", StringComparison.Ordinal);

    private static string FormatState(CommitOutcome outcome, bool isGitLab) =>
        outcome switch
        {
            CommitOutcome.Pending => "pending",
            CommitOutcome.Deployed => "success",
            CommitOutcome.Skipped or CommitOutcome.Removed or CommitOutcome.Replaced => isGitLab ? "canceled" : "error",
            CommitOutcome.Refused
            or CommitOutcome.Failed
            or CommitOutcome.RolledBack
            or CommitOutcome.Hidden
            or CommitOutcome.Unrecognized
            or _ => isGitLab ? "failed" : "failure",
        };

    // Everyone who can see the repository reads this text, so it quotes neither files nor logs.
    private static string Describe(CommitStatus status) =>
        status.Outcome switch
        {
            CommitOutcome.Pending => "Deploying, or waiting for an image",
            CommitOutcome.Deployed => "Deployed",
            CommitOutcome.Refused => "Refused. 'gantry source inspect' shows why",
            CommitOutcome.RolledBack => "Rolled back by a user",
            CommitOutcome.Skipped => "Not deployed: another change took its place",
            CommitOutcome.Removed => "Not deployed: its preview was removed",
            CommitOutcome.Replaced => "No longer runs: a user has deployed other files or images",
            CommitOutcome.Hidden => string.Concat(
                $"A stored variable hides the new value of {status.Variables}".Take(MaxDescriptionLength)
            ),
            CommitOutcome.Failed or CommitOutcome.Unrecognized or _ =>
                "The release failed. 'gantry source inspect' shows why",
        };

    private async Task<HttpResponseMessage> SendAsync(
        HttpMethod method,
        string url,
        JsonObject? body,
        CancellationToken ct
    )
    {
        using var timeoutCts = new CancellationTokenSource(Timeout, time);
        using var linkedCts = CancellationTokenSource.CreateLinkedTokenSource(ct, timeoutCts.Token);
        using var http = new HttpClient(new SocketsHttpHandler { AllowAutoRedirect = false })
        {
            MaxResponseContentBufferSize = MaxResponseBytes,
        };
        try
        {
            using var request = new HttpRequestMessage(method, url);
            request.Headers.UserAgent.ParseAdd("gantry");
            request.Headers.Authorization = new AuthenticationHeaderValue("Bearer", token);
            if (body is not null)
                request.Content = new StringContent(body.ToJsonString(), Encoding.UTF8, "application/json");
            return await http.SendAsync(request, linkedCts.Token);
        }
        catch (OperationCanceledException) when (!ct.IsCancellationRequested)
        {
            throw new GitException($"{url} did not respond within {Timeout.TotalSeconds:0} s.");
        }
        catch (Exception ex) when (ex is HttpRequestException or UriFormatException)
        {
            throw new GitException($"Cannot reach {url}: {ex.GetBaseException().Message}");
        }
    }
}
