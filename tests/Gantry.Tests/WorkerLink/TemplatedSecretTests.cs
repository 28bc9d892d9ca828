using Gantry.Model.Secrets;
using Gantry.Model.Services;
using Gantry.Model.Tasks;
using Gantry.Model.Wire;
using SampleObjects = Gantry.Tests.Manager.State.SampleObjects;

namespace Gantry.Tests.WorkerLink;

/// <summary>Templates go only to workers that expand them.</summary>
public sealed class TemplatedSecretTests
{
    private static CancellationToken Ct => TestContext.Current.CancellationToken;

    [Fact]
    public async Task A_worker_of_an_earlier_release_does_not_get_a_template_that_it_would_copy()
    {
        await using var rig = await LinkRig.StartAsync();
        var node = await rig.JoinClusterAsync();
        var samples = new SampleObjects();
        var service = samples.Service("web");
        await rig.Store.UpdateAsync(
            tx =>
            {
                tx.Put(
                    new StoredSecretVersion(
                        SecretKind.Config,
                        "conf",
                        1,
                        rig.Cipher.Seal([7]),
                        "",
                        DateTimeOffset.UnixEpoch,
                        "ann"
                    )
                );
                tx.Put(service);
                tx.Put(
                    SampleObjects.Revision(service.Id, 1) with
                    {
                        Container = new ContainerSpec("web:1")
                        {
                            Configs =
                            [
                                new SecretOrConfigMount("conf", "/conf")
                                {
                                    Version = 1,
                                    TemplateLabels = new Dictionary<string, string>(),
                                },
                            ],
                        },
                    }
                );
                tx.Put(samples.Task(service, 1, node.Id, TaskState.Assigned));
            },
            Ct
        );
        using var managerClient = rig.CreateClient(node);
        await managerClient.RegisterAsync(JoinTests.Hello(node), Ct);

        Assert.Equal([7], (await managerClient.GetSecretAsync(node.Id, SecretKind.Config, "conf", 1, Ct))?.Bytes);

        using var earlier = rig.Connect(node.Certificate);
        var rejected = await Assert.ThrowsAsync<WorkerConnectionException>(() =>
            earlier.FindAsync<SecretValue>($"/v1/link/{node.Id}/secrets/Config/conf/1", Ct)
        );
        Assert.Contains("newer version", rejected.Message, StringComparison.Ordinal);
    }
}
