using Gantry.Model.Backups;
using Gantry.Model.Ids;
using Gantry.Model.NodeOperations;
using Gantry.Model.Nodes;
using Gantry.Model.Services;
using Gantry.Model.Stacks;
using Gantry.Model.Volumes;
using Gantry.Store;
using Gantry.UnitTests.Manager.Changes;

namespace Gantry.UnitTests.Manager.Features.Data.Standbys;

/// <summary>
/// Builds the state for a row of a table. The volume is on node <c>home</c>, its standby copy on <c>spare</c>, and an
/// earlier one on <c>old</c>.
/// </summary>
internal sealed class StandbyCase(Transaction tx)
{
    public const string Name = "shop_data";

    public static readonly DateTimeOffset Start = DateTimeOffset.UnixEpoch;

    private static readonly BackupStatus Sync = new("standby/shop_db");

    private static readonly Dictionary<string, Action<StandbyCase>> Facts = new()
    {
        ["no home"] = c => c.Put(c.Volume with { Homes = [] }),
        ["two homes"] = c => c.Put(c.Volume.AddHome(c.GetId("bare"), VolumeHomeState.Confirmed, [])),
        ["home is new"] = c => c.Put(c.Volume.UpdateHome(c.Volume.Homes[0] with { State = VolumeHomeState.New })),
        ["home is suspected"] = c => c.Put(c.Home with { State = NodeState.Suspected }),
        ["home is down"] = c => c.Put(c.Home with { State = NodeState.Down }),
        ["home is held back"] = c => c.Put(c.Home with { IsHeldBack = true }),
        ["engine is down"] = c => c.Put(c.Home with { State = NodeState.EngineDown }),
        ["data is missing"] = c => c.Put(c.Home with { VolumeCopies = [new(Name, 1, VolumeCopyState.Missing)] }),
        ["moving"] = c =>
            c.Put(c.Volume with { Move = new("m", c.Home.Id, c.GetId("bare"), VolumeMovePhase.Copying, Start) }),
        ["restoring"] = c =>
            c.Put(CreateOperation(NodeOperationType.RestoreVolumes) with { Restore = new("b", ["s"], [Name]) }),
        ["failing over"] = c =>
            c.Put(CreateOperation(NodeOperationType.FailOverVolume) with { Failover = new([Name], Start) }),
        ["no service"] = c => c.Put(c.Service with { IsRemoved = true }),
        ["no policy"] = c => c.Put(c.Service with { FileSpec = c.Service.FileSpec with { Standby = null } }),
        ["no recorded copy"] = c => c.Put(c.Volume with { Standby = null }),
        ["synced"] = c => c.Put(Sync),
        ["syncing"] = c => c.Put(Sync with { IsRunning = true }),
        ["sync failed"] = c => c.Put(Sync with { Problem = "The disk is full." }),
        ["backup at 5"] = c => c.Put(CreateBackup()),
        ["bad backup at 5"] = c => c.Put(CreateBackup() with { Drill = new(Start, TimeSpan.Zero, "It is damaged.") }),
    };

    public Snapshot State => tx.State;

    public Volume Volume => State.FindVolume(Name)!;

    private Node Home => State.FindNode("home")!;

    private Service Service => State.Services.Single();

    /// <param name="facts">Keys of <see cref="Facts"/>, separated by commas.</param>
    public static async Task<StandbyCase> CreateAsync(string facts)
    {
        await using var rig = await ChangeRig.OpenAsync();
        var container = new ContainerSpec("db") { Mounts = [new(MountType.Volume, Name, "/data")] };
        var service = new ServiceSpec("db", container) { Standby = new(TimeSpan.FromMinutes(1)) };
        await rig.DeployAsync(new StackSpec("shop", [service], [], [new(Name)]));
        foreach (var node in (string[])["home", "spare", "old", "bare"])
            await rig.AddNodeAsync(node, ReportedNodeProperties.Unknown);

        var created = new StandbyCase(rig.Store.Begin());
        foreach (var node in rig.State.Nodes.Where(node => node.Name != "bare"))
            created.Put(node with { MadeVolumes = [new(VolumeStandby.GetName(Name))] });
        var volume = created.Volume.AddHome(created.Home.Id, VolumeHomeState.Confirmed, ["shop_db.1"]);
        created.Put(volume with { Standby = new(created.GetId("spare"), Start) });
        foreach (var fact in facts.Split(", ", StringSplitOptions.RemoveEmptyEntries))
            Facts[fact](created);
        return created;
    }

    public NodeId GetId(string node) => State.FindNode(node)!.Id;

    private static NodeOperation CreateOperation(NodeOperationType type) =>
        new(1, type, Name, NodeId: null, TimeSpan.FromHours(1));

    private static VolumeBackup CreateBackup() =>
        new("b", "repository", "shop", "shop_db", Start.AddMinutes(5), "home", [new(Name, "s", 1, 1, 1)]);

    private void Put<T>(T value)
        where T : class => tx.Put(value);
}
