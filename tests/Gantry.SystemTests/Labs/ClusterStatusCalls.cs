using System.Text.Json;
using Gantry.Client.Routes;
using Gantry.Model.Api;
using Gantry.SystemTests.Testing;

namespace Gantry.SystemTests.Labs;

/// <summary>Reads the backups and the restore of a server.</summary>
internal static class ClusterStatusCalls
{
    extension(ServerProcess server)
    {
        /// <summary>Creates a command line that works in the server's folder, as its administrator.</summary>
        public GantryCommand CreateAdmin() => new(server.Folder) { ["GANTRY_HOST"] = $"unix://{server.SocketPath}" };

        /// <returns>The output of a shell script, which must succeed.</returns>
        public async Task<string> RunScriptAsync(string script, CancellationToken ct) =>
            (await server.CreateAdmin().RunScriptAsync(script, ct)).ExpectSuccess().Output.Trim();

        /// <summary>Starts the server, which must die at the failpoint or refuse to start.</summary>
        /// <returns>Its exit code.</returns>
        public Task<int> RunUntilExitAsync(string failpoint, params string[] arguments)
        {
            server.Arguments = arguments;
            server.StartWithFailpoint(failpoint);
            return server.ExitAsync(TestContext.Current.CancellationToken);
        }

        public async Task<ClusterStatus> WaitForStatusAsync(Func<ClusterStatus, bool> condition, CancellationToken ct)
        {
            var json = "";
            var (status, _) = await Eventually.FindAsync(
                async token =>
                {
                    json = await server.Api.GetTextAsync(ClusterApi.GetStatus, token);
                    return
                        JsonSerializer.Deserialize(json, ApiJsonContext.Default.ClusterStatus) is { } read
                        && condition(read)
                        ? read
                        : null;
                },
                3 * Eventually.WaitTimeout,
                () => server.FormatDiagnosticsAsync($"the status changes from {json}"),
                ct
            );
            return status;
        }
    }
}
