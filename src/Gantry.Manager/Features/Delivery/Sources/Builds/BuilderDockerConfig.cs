using System.Text;
using System.Text.Json.Nodes;
using System.Text.RegularExpressions;
using Gantry.Manager.NodeCalls;
using Gantry.Model.NodeOperations;
using Gantry.Model.Services;
using Gantry.Model.Stacks;
using Gantry.Model.Threading;
using Gantry.Wire;

namespace Gantry.Manager.Features.Delivery.Sources.Builds;

/// <summary>
/// Docker's <c>config.json</c> for a builder. It holds one login for each registry, and BuildKit tries no other. So a login
/// that has expired is left out: with it, some registries refuse even their public images.
/// </summary>
/// <param name="logins">Of several for one registry, the first that works is used.</param>
internal sealed partial class BuilderDockerConfig(
    IReadOnlyList<RegistryLogin> logins,
    NodeClient nodeClient,
    TimeProvider time
)
{
    private const string DockerHubKey = "https://index.docker.io/v1/";

    private static readonly TimeSpan CheckTimeout = TimeSpan.FromSeconds(5);

    public async Task<byte[]> FormatAsync(CancellationToken ct)
    {
        var chosen = await Task.WhenAll(logins.GroupBy(login => login.Host).Select(host => ChooseAsync(host, ct)));
        var auths = new JsonObject();
        foreach (var login in chosen.OfType<RegistryLogin>())
        {
            auths[login.Host == ImageReferenceParser.DefaultHost ? DockerHubKey : login.Host] = new JsonObject
            {
                ["auth"] = Convert.ToBase64String(Encoding.UTF8.GetBytes($"{login.Username}:{login.Password}")),
                ["identitytoken"] = login.IdentityToken,
            };
        }

        return Encoding.UTF8.GetBytes(new JsonObject { ["auths"] = auths }.ToJsonString());
    }

    private async Task<RegistryLogin?> ChooseAsync(IEnumerable<RegistryLogin> candidates, CancellationToken ct)
    {
        foreach (var login in candidates)
        {
            if (!await IsRefusedAsync(login, ct))
                return login;
        }

        return null;
    }

    // Only the registry's own refusal counts. The builder may reach one that the node cannot, with its own proxy or CA.
    private async Task<bool> IsRefusedAsync(RegistryLogin login, CancellationToken ct)
    {
        try
        {
            var check = new NodeCommand.CheckLogin(login);
            await TimeoutRunner.RunAsync(CheckTimeout, time, token => nodeClient.CallAnyAsync(check, token), ct);
            return false;
        }
        catch (NodeOperationException ex)
        {
            return RefusalRegex().IsMatch(ex.Reason);
        }
        catch (TimeoutException)
        {
            return false;
        }
    }

    /// <summary>The error codes of registries, and the engine's words for an answer that has none.</summary>
    [GeneratedRegex("(?i)unauthorized|denied:|failed with status: 40[013]")]
    private static partial Regex RefusalRegex();
}
