using Gantry.Model.Nodes;
using Gantry.Nodes;
using Gantry.Nodes.Settings;
using Gantry.Nodes.Workers;
using Gantry.UnitTests.WorkerLink;
using Gantry.Worker.Docker;
using Gantry.Worker.Session.Https;
using Microsoft.Extensions.Logging.Abstractions;

namespace Gantry.UnitTests.Nodes;

/// <summary>
/// A worker starts with a data folder that has joined before, and with a token, since that stays in unit files.
/// </summary>
public sealed class NodeCredentialsProviderTests
{
    private static CancellationToken Ct => TestContext.Current.CancellationToken;

    [Fact]
    public async Task A_token_for_a_new_CA_lets_a_node_rejoin_with_the_same_identity()
    {
        await using var rig = await LinkRig.StartAsync();
        var folder = rig.NewFolder();
        var before = await rig.JoinClusterAsync(folder: folder);

        // Twice: the node knows neither the CA that signs now nor the one before.
        for (var rotation = 0; rotation < 2; rotation++)
        {
            await rig.RotateAsync();
            await rig.RotateAsync(finish: true);
        }

        var after = await Entry(rig, folder, await rig.CreateTokenAsync()).GetCredentialsAsync(folder, Ct);

        Assert.Equal(before.Id, after?.Id);
        Assert.Equal(rig.Authority.Fingerprints, after?.Fingerprints);
    }

    [Fact]
    public async Task A_token_of_another_cluster_is_refused_and_the_folder_stays_as_it_is()
    {
        await using var rig = await LinkRig.StartAsync();
        await using var other = await LinkRig.StartAsync(seed: 3);
        var folder = rig.NewFolder();
        var node = await rig.JoinClusterAsync(folder: folder);

        var token = await other.CreateTokenAsync();
        var rejected = await Assert.ThrowsAsync<NodeException>(() =>
            Entry(other, folder, token).GetCredentialsAsync(folder, Ct)
        );

        Assert.Contains($"belongs to cluster {node.ClusterId}", rejected.Message, StringComparison.Ordinal);
        Assert.Equal(node.Id, folder.Read()?.Id);
        Assert.Empty(other.Store.Current.Nodes);
    }

    [Fact]
    public async Task The_token_of_the_first_start_is_not_used_again()
    {
        await using var rig = await LinkRig.StartAsync();
        var (folder, token) = (rig.NewFolder(), await rig.CreateTokenAsync());
        var first = await Entry(rig, folder, token).GetCredentialsAsync(folder, Ct);

        var second = await Entry(rig, folder, token).GetCredentialsAsync(folder, Ct);

        Assert.Equal(first?.Id, second?.Id);
        Assert.Equal(1, rig.Asked.Count(path => path == "/v1/link/join"));
    }

    private static NodeCredentialsProvider Entry(LinkRig rig, NodeCredentialsStore folder, EncodedJoinToken token) =>
        new(
            new WorkerSettings(
                folder.Path,
                EngineAddress.Default,
                "192.0.2.7",
                "web",
                DnsListen: null,
                MeshPort: 51820
            ),
            rig.Manager,
            token,
            LinkRig.Dialer,
            TimeProvider.System,
            NullLogger<NodeCredentialsProvider>.Instance
        );
}
