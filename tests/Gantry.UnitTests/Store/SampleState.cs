using System.Globalization;
using Gantry.Compose;
using Gantry.Manager.Changes;
using Gantry.Model.Backups;
using Gantry.Model.Events;
using Gantry.Model.Ids;
using Gantry.Model.Nodes;
using Gantry.Model.Services;
using Gantry.Model.Settings;
using Gantry.Model.Stacks;
using Gantry.Model.Tasks;
using Gantry.Model.Volumes;
using Gantry.Store;
using Gantry.Testing.Compose;

namespace Gantry.UnitTests.Store;

/// <summary>
/// Builds the snapshot for one row of a table of cases. It has the nodes <c>one</c>, <c>two</c> and <c>three</c>. The node
/// <c>gone</c> was removed.
/// </summary>
internal sealed class SampleState
{
    public const string VolumeName = "shop_data";

    private static readonly string[] NodeNames = ["one", "two", "three", "gone"];

    private readonly SampleObjects _objects = new();
    private readonly Transaction _tx = SampleObjects.Draft();
    private readonly Dictionary<string, NodeId> _nodes = [];

    public SampleState()
    {
        Put(new ClusterSettings(default, SampleObjects.Time));
        foreach (var name in NodeNames)
            _nodes[name] = Put(_objects.Node(name)).Id;
        _tx.Remove(this["gone"]);
    }

    public Snapshot State => _tx.State;

    /// <summary>Begins a change by the user <c>ann</c> on top of the state.</summary>
    public ChangeContext BeginChange() =>
        new(
            new Transaction(State, new CommitSizeLimits(1_000, null), static () => { }),
            new Actor("ann"),
            SampleObjects.Time,
            _objects.Ids
        );

    public NodeId this[string node] => _nodes[node];

    /// <summary>Splits a cell of a table at its commas, and each entry into its words.</summary>
    public static IEnumerable<string[]> ParseEntries(string text) =>
        text.Split(", ", StringSplitOptions.RemoveEmptyEntries).Select(entry => entry.Split(' '));

    public T Put<T>(T entity)
        where T : class
    {
        _tx.Put(entity);
        return entity;
    }

    public void ChangeNode(string name, Func<Node, Node> change) => Put(change(State.Find(this[name])!));

    /// <summary>Returns a service of the stack <c>shop</c>, which is added at the first call. Its name selects its kind.</summary>
    public Service EnsureService(string name)
    {
        if (State.FindService("shop", name) is { } existing)
            return existing;
        var service = _objects.Service(name) with
        {
            FileSpec = CreateSpec(name),
            OneOffOf = name == "oneoff" ? "db" : null,
        };
        Put(SampleObjects.Revision(service.Id, 1) with { Container = service.Container });
        return Put(service);
    }

    /// <summary>Stores the next revision of a stack, without applying it.</summary>
    public StackSpec Declare(string compose, string stack = "shop")
    {
        var spec = ComposeReader.Read(stack, ComposeText.Bundle(compose)).AssertAccepted();
        var number = (State.FindStack(stack)?.Revision ?? 0) + 1;
        Put(SampleObjects.Stack(stack, number));
        Put(SampleObjects.StackRevision(stack, number) with { Services = spec.Services, Volumes = spec.Volumes });
        return spec;
    }

    /// <summary>Returns a backup of the volume by <c>shop_db</c>, without storing it.</summary>
    public static VolumeBackup CreateBackup(string id = "b", int minutes = 0) =>
        new(
            id,
            "shop.1",
            "shop",
            "shop_db",
            SampleObjects.Time.AddMinutes(minutes),
            "one",
            [new(VolumeName, "s", 1, 1, 1)]
        )
        {
            Lineages = SnapshotTag.ParseLineages($"{VolumeName}:a"),
        };

    /// <param name="slot">Such as <c>db.1</c>.</param>
    public ServiceTask AddTask(string slot, string? node, TaskState state = TaskState.Running)
    {
        var parts = slot.Split('.');
        return Put(
            _objects.Task(EnsureService(parts[0]), ParseNumber(parts[1]), node is null ? null : this[node], state)
        );
    }

    /// <summary>Stores the record of the volume, and lets the nodes report their copies.</summary>
    /// <param name="record">
    /// A home is <c>NODE STATE GENERATION [SLOT…]</c>. The other entries are <c>NODE stale</c>, <c>NODE listed</c>,
    /// <c>move FROM TO PHASE</c>, <c>external</c>, <c>remote</c> and <c>removed</c>.
    /// </param>
    /// <param name="copies">Each is <c>NODE STATE GENERATION [SLOT…]</c> or <c>NODE unmarked</c>.</param>
    public Volume AddVolume(string record, string copies = "")
    {
        foreach (var words in ParseEntries(copies))
        {
            List<VolumeCopy> markers = [];
            if (words is [_, var state, var generation, .. var slots])
                markers.Add(
                    new(VolumeName, ParseNumber(generation), Parse<VolumeCopyState>(state)) { Slots = ToKeys(slots) }
                );
            ChangeNode(words[0], node => node with { MadeVolumes = [new(VolumeName)], VolumeCopies = markers });
        }

        return Put(ParseEntries(record).Aggregate(SampleObjects.Volume(VolumeName), ApplyEntry));
    }

    /// <summary>Writes the nodes of a record as <see cref="AddVolume"/> reads them.</summary>
    public string Format(Volume volume) =>
        string.Join(
            ", ",
            NodeNames
                .Where(name => volume.Nodes.Contains(this[name]))
                .Select(name => $"{name} {FormatRole(volume, this[name])}")
        );

    private static string FormatRole(Volume volume, NodeId node)
    {
        if (volume.FindHome(node) is not { } home)
            return volume.StaleNodes.Contains(node) ? "stale" : "listed";
        var slots = string.Concat(home.Slots.Select(key => $" {key["shop_".Length..]}"));
        return $"{home.State} {home.Generation}{slots}".ToLowerInvariant();
    }

    private static ServiceSpec CreateSpec(string name)
    {
        var db = new ServiceSpec(name, CreateContainer(VolumeName));
        return name switch
        {
            "db" or "oneoff" => db,
            "job" => db with { Mode = ServiceMode.ReplicatedJob },
            "global" => db with { Mode = ServiceMode.Global },
            "sidecar" => db with { Container = db.Container with { VolumesFrom = "db" } },
            "spread" => db with { Replicas = 3, Placement = new([], [], MaxReplicasPerNode: 1) },
            "zk1" or "zk2" or "zk3" => db with { Container = CreateContainer($"shop_{name}") },
            "web" => new ServiceSpec(name, new ContainerSpec("web"), Replicas: 3),
            _ => throw new ArgumentOutOfRangeException(nameof(name)),
        };
    }

    private static ContainerSpec CreateContainer(string volume) =>
        new("db") { Mounts = [new(MountType.Volume, volume, "/data")] };

    private Volume ApplyEntry(Volume volume, string[] words) =>
        words switch
        {
            ["external"] => volume with { Spec = volume.Spec with { External = true } },
            ["remote"] => volume with { Spec = volume.Spec with { Driver = "remote" } },
            ["removed"] => volume with { IsRemoved = true },
            ["move", var from, var to, var phase] => volume with
            {
                Move = CreateMove(from, to, Parse<VolumeMovePhase>(phase)),
            },
            [var node, "stale"] => volume.MarkStale(this[node]),
            [var node, "listed"] => volume with { Nodes = [.. volume.Nodes, this[node]] },
            _ => (volume with { Generation = ParseNumber(words[2]) - 1 }).AddHome(
                this[words[0]],
                Parse<VolumeHomeState>(words[1]),
                ToKeys(words[3..])
            ),
        };

    private VolumeMove CreateMove(string from, string to, VolumeMovePhase phase) =>
        new("move", this[from], this[to], phase, SampleObjects.Time)
        {
            EndedAt = phase >= VolumeMovePhase.Succeeded ? SampleObjects.Time : null,
        };

    private static List<string> ToKeys(string[] slots) => [.. slots.Select(slot => $"shop_{slot}")];

    private static int ParseNumber(string text) => int.Parse(text, CultureInfo.InvariantCulture);

    private static T Parse<T>(string text)
        where T : struct, Enum => Enum.Parse<T>(text, ignoreCase: true);
}
