using Gantry.Manager.Changes;
using Gantry.Manager.Crypto;
using Gantry.Manager.Features.Apps.Stacks;
using Gantry.Manager.Features.Delivery.Images;
using Gantry.Manager.Features.Delivery.RegistryLogins;
using Gantry.Model.Api;
using Gantry.Model.Events;
using Gantry.Model.Ids;
using Gantry.Model.Nodes;
using Gantry.Model.Services;
using Gantry.Model.Stacks;
using Gantry.Store;
using Gantry.Store.Memory;
using Gantry.UnitTests.Orchestration.Planning;
using Microsoft.Extensions.Logging.Abstractions;

namespace Gantry.UnitTests.Manager.Changes;

/// <summary>A store with changes made on it one after the other, without reconcilers in between.</summary>
internal sealed class ChangeRig(StateStore store) : IAsyncDisposable
{
    private readonly IdGenerator _ids = IdGenerator.CreateSeeded(7);

    public Snapshot State => store.Current;

    public StateStore Store => store;

    public static async Task<ChangeRig> OpenAsync() =>
        new(
            await StateStore.OpenAsync(
                new MemoryBackend(),
                IdGenerator.CreateSeeded(1),
                TimeProvider.System,
                NullLogger<StateStore>.Instance,
                TestContext.Current.CancellationToken
            )
        );

    public static DeployCommitter Deployer(params ServerListeningPort[] reserved)
    {
        var cipher = new DataKeyCipher(new byte[32]);
        return new DeployCommitter(
            new StackAdmissionChecks(reserved),
            cipher,
            new EncryptedRegistryLoginWriter(cipher, TimeProvider.System),
            hooks: []
        );
    }

    public async Task<StackChangeOutcome> DeployAsync(
        StackSpec spec,
        StackEtagPrecondition? condition = null,
        params ServerListeningPort[] reserved
    ) =>
        await ApplyAsync(context =>
            Deployer(reserved)
                .Apply(
                    context,
                    new PreparedStackDeployment(spec, [], [], Prune: true, condition ?? StackEtagPrecondition.None)
                )
        );

    /// <param name="found">The digests that registries returned, by image name.</param>
    public async Task<StackChangeOutcome> DeployAsync(
        StackSpec spec,
        ImageTagResolutionMode resolve,
        IReadOnlyDictionary<string, string>? found = null,
        bool prune = true
    )
    {
        var request = new PreparedStackDeployment(spec, [], [], prune, StackEtagPrecondition.None)
        {
            ResolveImage = resolve,
            Images = found is null ? ImageLookupResults.None : new ImageLookupResults(found, []),
        };
        return await ApplyAsync(context => Deployer().Apply(context, request));
    }

    public async Task AddNodeAsync(string name, ReportedNodeProperties properties) =>
        await store.UpdateAsync(
            tx =>
                tx.Put(
                    new Node(
                        _ids.CreateNodeId(),
                        name,
                        NodeState.Ready,
                        NodeAvailability.Active,
                        "192.0.2.1",
                        properties,
                        State.Nodes.Count(),
                        ConvergedCluster.Now
                    )
                    {
                        Mesh = new WireGuardIdentity(name, 51820),
                    }
                ),
            TestContext.Current.CancellationToken
        );

    /// <summary>Pins the image, as a worker's report would.</summary>
    public async Task PinAsync(string service, string image) =>
        await store.UpdateAsync(
            tx =>
                tx.Put(
                    tx.State.FindRevision(Service(service).Id, Service(service).Revision)! with
                    {
                        PinnedImage = image,
                    }
                ),
            TestContext.Current.CancellationToken
        );

    public async Task<StackChangeOutcome> ApplyAsync(Func<ChangeContext, StackChangeOutcome> apply)
    {
        var outcome = await store.UpdateAsync(
            tx => apply(new ChangeContext(tx, new Actor("ann"), ConvergedCluster.Now, _ids)),
            TestContext.Current.CancellationToken
        );
        await SettleAsync();
        return outcome;
    }

    public Service Service(string name) => State.FindService("shop", name)!;

    public ValueTask DisposeAsync() => store.DisposeAsync();

    private async Task SettleAsync()
    {
        var cluster = new ConvergedCluster(store, _ids, new Random(1));
        await cluster.SettleAsync(TestContext.Current.CancellationToken);
    }
}
