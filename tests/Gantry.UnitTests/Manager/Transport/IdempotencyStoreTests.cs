using System.Net;
using Gantry.Manager.Crypto;
using Gantry.Manager.Features.Cluster.Administration;
using Gantry.Manager.Leadership;
using Gantry.Model.Api;
using Microsoft.Extensions.DependencyInjection;

namespace Gantry.UnitTests.Manager.Transport;

/// <summary>
/// Tests requests that are repeated on a new leader. Unless a test starts the loop, the first leader fails before it has
/// saved the response.
/// </summary>
public sealed class IdempotencyStoreTests
{
    private const string Restart = "/v1/services/web/restart";
    private const string Tokens = "/v1/join-tokens";

    private static CancellationToken Ct => TestContext.Current.CancellationToken;

    [Fact]
    public async Task A_repeated_restart_returns_the_first_deployment()
    {
        await using var rig = await ApiRig.StartAsync();
        await rig.DeployShopAsync();
        var first = await ApiRig.ReadAsync(await PostAsync(rig, Restart), ApiJsonContext.Default.StackChangeResponse);

        await rig.RestartApiAsync();
        var second = await ApiRig.ReadAsync(await PostAsync(rig, Restart), ApiJsonContext.Default.StackChangeResponse);

        Assert.Equal(first.DeploymentId, second.DeploymentId);
        Assert.Equal(2, rig.Store.Current.Deployments.Count());
    }

    [Fact]
    public async Task A_repeated_job_run_returns_the_first_run()
    {
        await using var rig = await ApiRig.StartAsync();
        (await rig.DeployAsync("shop", "services: {job: {image: job:1, deploy: {mode: replicated-job}}}")).Dispose();
        await rig.WaitUntilAsync(state => state.JobRuns.Any());
        (await rig.SendAsync(HttpMethod.Post, "/v1/services/job/runs/cancel", "{}")).Dispose();
        await rig.WaitUntilAsync(state => state.JobRuns.All(run => run.FinishedAt is not null));
        var first = await ApiRig.ReadAsync(
            await PostAsync(rig, "/v1/services/job/runs"),
            ApiJsonContext.Default.JobRun
        );

        await rig.RestartApiAsync();
        var second = await ApiRig.ReadAsync(
            await PostAsync(rig, "/v1/services/job/runs"),
            ApiJsonContext.Default.JobRun
        );

        Assert.Equal(first.Number, second.Number);
        Assert.Equal(first.Number, rig.Store.Current.JobRuns.Max(run => run.Number));
    }

    [Fact]
    public async Task A_saved_response_is_returned_after_a_key_rotation()
    {
        await using var rig = await ApiRig.StartAsync();
        IReadOnlyList<byte[]> keys = [new byte[32]];
        rig.Cipher = new DataKeyCipher(keys, saved => keys = saved);
        await rig.RestartApiAsync();
        var first = await (await PostAsync(rig, Tokens)).Content.ReadAsStringAsync(Ct);
        var early = rig.Store.Current.GetAll<IdempotencyRecord>().Single();
        rig.StartLoop(rig.App.Services.GetServices<LeaderLoop>().OfType<IdempotencyLoop>().Single());
        await rig.WaitUntilAsync(state => state.GetAll<IdempotencyRecord>().Single() != early);
        (await rig.SendAsync(HttpMethod.Post, "/v1/data-key/rotate")).EnsureSuccessStatusCode();

        rig.Cipher = new DataKeyCipher(Assert.Single(keys));
        await rig.RestartApiAsync();

        Assert.Equal(HttpStatusCode.UnprocessableEntity, (await PostAsync(rig, Restart)).StatusCode);
        Assert.Equal(first, await (await PostAsync(rig, Tokens)).Content.ReadAsStringAsync(Ct));
    }

    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public async Task Without_a_saved_response_the_change_is_reported_as_applied(bool isLocked)
    {
        await using var rig = await ApiRig.StartAsync();
        rig.Cipher = isLocked ? DataKeyCipher.CreateLocked() : rig.Cipher;
        await rig.RestartApiAsync();
        (await PostAsync(rig, Tokens)).EnsureSuccessStatusCode();

        await rig.RestartApiAsync();
        var problem = await ApiRig.ReadAsync(await PostAsync(rig, Tokens), ApiJsonContext.Default.ApiProblem);

        Assert.Equal(FailoverProtocol.AlreadyApplied, problem.Code);
        Assert.Single(rig.Store.Current.JoinTokens);
    }

    [Fact]
    public async Task Dry_runs_and_changes_without_effect_store_no_key()
    {
        await using var rig = await ApiRig.StartAsync();
        await rig.DeployShopAsync();

        (await PostAsync(rig, $"{Restart}?dryRun=true")).EnsureSuccessStatusCode();
        (
            await rig.DeployAsync("shop", "services: {web: {image: web:1}}", "", ("Idempotency-Key", "other"))
        ).EnsureSuccessStatusCode();

        Assert.Empty(rig.Store.Current.GetAll<IdempotencyRecord>());
    }

    [Fact]
    public async Task Only_expired_keys_are_removed()
    {
        await using var rig = await ApiRig.StartAsync();
        (await PostAsync(rig, Tokens)).EnsureSuccessStatusCode();
        await rig.Store.UpdateAsync(tx => tx.Put(new IdempotencyRecord("old", DateTimeOffset.UnixEpoch, [])), Ct);

        rig.StartLoop(rig.App.Services.GetServices<LeaderLoop>().OfType<IdempotencyLoop>().Single());

        await rig.WaitUntilAsync(state => state.FindByName<IdempotencyRecord>("old") is null);
        Assert.Single(rig.Store.Current.GetAll<IdempotencyRecord>());
    }

    private static Task<HttpResponseMessage> PostAsync(ApiRig rig, string path) =>
        rig.SendAsync(HttpMethod.Post, path, "{}", ("Idempotency-Key", "k"));
}
