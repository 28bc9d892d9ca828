using System.Text;
using System.Text.Json;
using Gantry.Client;
using Gantry.Host.Streams;
using Gantry.Model.Api;

namespace Gantry.SimulatedTests.Simulation;

/// <summary>Sends requests as the web UI does: first the review, then the change, and then it follows the progress.</summary>
/// <param name="token">Null for the administrator.</param>
internal sealed class PageUser(TestCluster cluster, string? token = null)
{
    /// <param name="role">Such as <c>viewer</c> or <c>deployer:shop</c>.</param>
    public static async Task<PageUser> CreateAsync(TestCluster cluster, string name, string role)
    {
        await cluster.RunAsync($"user create {name} --role {role} --no-password");
        return new(cluster, (await cluster.RunAsync($"token create {name} --user {name}")).Out.Trim());
    }

    public static ApiRequest ToRequest(NextAction? action)
    {
        Assert.NotNull(action?.Method);
        return new ApiRequest<NoContent>(new HttpMethod(action.Method), action.Path)
        {
            Body = action.Body is null ? null : Encoding.UTF8.GetBytes(action.Body),
        };
    }

    public async Task<T> GetAsync<T>(ApiRequest<T> request) =>
        await ReadAsync<T>(await SendAsync(request), succeeds: true);

    public Task<ChangeReview> ReviewAsync(ApiRequest request) => GetAsync(request.AsReview());

    public async Task<ApiProblem> GetRefusalAsync(ApiRequest request) =>
        await ReadAsync<ApiProblem>(await SendAsync(request), succeeds: false);

    /// <summary>Sends a change that must report a progress, and returns how that has ended.</summary>
    public async Task<ChangeProgress> FollowAsync(ApiRequest request)
    {
        using var response = await SendAsync(request);
        Assert.True(
            response.IsSuccessStatusCode,
            await response.Content.ReadAsStringAsync(TestContext.Current.CancellationToken)
        );
        List<ChangeProgress> outcomes = [];
        foreach (var path in response.Headers.GetValues(ChangeProgress.Header))
            outcomes.Add(await WaitAsync(new ApiRequest<ChangeProgress>(HttpMethod.Get, path)));
        return outcomes.MaxBy(outcome => outcome.State)!;
    }

    private static async Task<T> ReadAsync<T>(HttpResponseMessage response, bool succeeds)
    {
        using (response)
        {
            var text = await response.Content.ReadAsStringAsync(TestContext.Current.CancellationToken);
            Assert.True(response.IsSuccessStatusCode == succeeds, $"{response.RequestMessage?.RequestUri}: {text}");
            return JsonSerializer.Deserialize(text, ApiJsonContext.Get<T>())!;
        }
    }

    private async Task<ChangeProgress> WaitAsync(ApiRequest<ChangeProgress> request)
    {
        var progress = await GetAsync(request);
        for (var seconds = 0; seconds < 600 && progress.State == ChangeProgressState.Running; seconds++)
        {
            await cluster.AdvanceAsync(TimeSpan.FromSeconds(1));
            progress = await GetAsync(request);
        }

        return progress;
    }

    private async Task<HttpResponseMessage> SendAsync(ApiRequest request)
    {
        using var handler = new SocketsHttpHandler
        {
            UseProxy = false,
            ConnectCallback = (_, ct) => SocketDialer.ConnectUnixAsync(cluster["one"].Settings.SocketPath, ct),
        };
        using var http = new HttpClient(handler);
        using var message = request.ToMessage("http://localhost");
        if (token is not null)
            message.Headers.Authorization = new("Bearer", token);
        var response = http.SendAsync(message, TestContext.Current.CancellationToken);
        await cluster.AdvanceUntilAsync(() => response.IsCompleted);
        return await response;
    }
}
