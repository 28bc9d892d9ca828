using Gantry.Model.Api;
using Gantry.Model.Deployments;
using Gantry.Model.Ids;
using Gantry.Model.Nodes;

namespace Gantry.SystemTests.Testing;

/// <summary>Common test steps: deploy and wait, with full diagnostics on failure.</summary>
internal static class ClusterCalls
{
    extension(ServerProcess server)
    {
        /// <summary>
        /// A server answers before its own worker is there, and a global service has no task until then.
        /// </summary>
        public Task<TimeSpan> WaitForLocalNodeAsync(CancellationToken ct) =>
            server.WaitUntilAsync(
                async token => (await server.Api.GetNodesAsync(token)).Items is [{ State: NodeState.Ready }],
                Eventually.WaitTimeout,
                "the node is ready",
                ct
            );

        /// <returns>The deployment, which succeeded.</returns>
        public async Task<Deployment> DeployAndWaitAsync(string stack, string compose, CancellationToken ct)
        {
            var ended = await server.DeployAndSeeAsync(stack, compose, ct);
            Assert.True(
                ended.State == DeploymentState.Succeeded,
                await server.FormatDiagnosticsAsync($"deployment of {stack}: {ended.State} {ended.Reason}")
            );
            return ended;
        }

        /// <returns>The deployment, however it ended.</returns>
        public async Task<Deployment> DeployAndSeeAsync(string stack, string compose, CancellationToken ct)
        {
            var response = await server.Api.DeployAsync(stack, compose, ct);
            Assert.NotNull(response.DeploymentId);
            return await server.WaitForDeploymentAsync(response.DeploymentId.Value, Eventually.WaitTimeout, ct);
        }

        public async Task<Deployment> WaitForDeploymentAsync(DeploymentId id, TimeSpan timeout, CancellationToken ct)
        {
            var (ended, _) = await Eventually.FindAsync(
                async token =>
                    await server.Api.DeploymentAsync(id, token) is { State: not DeploymentState.Running } deployment
                        ? deployment
                        : null,
                timeout,
                () => server.FormatDiagnosticsAsync($"deployment {id} ends"),
                ct
            );
            return ended;
        }

        public Task<TimeSpan> WaitUntilAsync(
            Func<CancellationToken, Task<bool>> condition,
            TimeSpan timeout,
            string claim,
            CancellationToken ct
        ) =>
            Eventually.HoldsAsync(
                async token =>
                {
                    try
                    {
                        return await condition(token);
                    }
                    catch (HttpRequestException ex)
                    {
                        Assert.Fail(
                            await server.FormatDiagnosticsAsync(
                                $"{claim}: {ex.Message}; {(server.HasExited ? "the server is gone" : "the server runs")}"
                            )
                        );
                        throw;
                    }
                },
                timeout,
                () => server.FormatDiagnosticsAsync(claim),
                ct
            );

        public async Task<bool> IsInServiceAsync(string stack, CancellationToken ct) =>
            (await server.Api.GetServicesAsync(stack, ct)) is { Count: > 0 } services
            && services.All(s => s.InService >= s.Wanted && s.Running == s.Wanted);

        public async Task<TaskItem> TaskAsync(string stack, Func<TaskItem, bool> which, CancellationToken ct) =>
            (
                await Eventually.FindAsync(
                    async token => (await server.Api.GetTasksAsync(stack, all: true, token)).FirstOrDefault(which),
                    Eventually.WaitTimeout,
                    () => server.FormatDiagnosticsAsync($"stack {stack} has such a task"),
                    ct
                )
            ).Found;

        /// <summary>Collects the server state, engine state and log for a failure message.</summary>
        public async Task<string> FormatDiagnosticsAsync(string claim)
        {
            using var timeoutCts = new CancellationTokenSource(TimeSpan.FromSeconds(10));
            var ct = timeoutCts.Token;
            var story = new List<string> { claim };
            try
            {
                story.Add("--- containers");
                story.AddRange((await server.Cluster.GetContainersAsync(ct)).Select(c => $"{c}"));
                story.Add("--- tasks");
                story.AddRange(
                    (await server.Api.GetTasksAsync(null, all: true, ct)).Select(t =>
                        $"{t.Name} {t.Id} r{t.Revision} desired {t.Desired} {t.State} {t.Observed.Message} restarts {t.RestartCount}"
                    )
                );
            }
            catch (Exception ex) when (ex is HttpRequestException or OperationCanceledException)
            {
                story.Add($"(no answer: {ex.Message})");
            }

            return string.Join('\n', [.. story, "--- log", server.Log]);
        }
    }
}
