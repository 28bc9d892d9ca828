using Gantry.Model.Backups;
using Gantry.Model.Nodes;
using Gantry.Model.Tasks;
using Gantry.Model.Volumes;
using Gantry.Orchestration.Volumes;
using Gantry.UnitTests.Store;

namespace Gantry.UnitTests.Orchestration.Volumes;

/// <summary>A move has left a copy of the volume on node <c>two</c>, a month ago. The home is on <c>one</c>.</summary>
public sealed class KeptCopyRulesTests
{
    private const string Name = SampleState.VolumeName;
    private const string SetAside = $"{Name}.stale-20300101-000000-000";

    private static readonly VolumeCopy Copy = new(Name, 1, VolumeCopyState.Stale)
    {
        Lineage = "a",
        Kept = new(SampleObjects.Time, Bytes: 5, Digest: "digest"),
    };

    private static readonly VolumeBackup BeforeShrink = SampleState.CreateBackup() with { PrecedesShrink = true };

    private static readonly Dictionary<string, Action<SampleState>> Facts = new()
    {
        ["nothing"] = _ => { },
        ["a backup"] = s => s.Put(SampleState.CreateBackup()),
        ["another volume has shrunk"] = s =>
            s.Put(BeforeShrink with { Lineages = SnapshotTag.ParseLineages("shop_log:a") }),
        ["it has shrunk"] = s => s.Put(BeforeShrink),
        ["the home is suspected"] = s => s.ChangeNode("one", node => node with { State = NodeState.Suspected }),
        ["the home has lost its data"] = s =>
            s.ChangeNode("one", node => node with { VolumeCopies = [new(Name, 2, VolumeCopyState.Missing)] }),
        ["the task is unhealthy"] = s =>
            ChangeTask(s, task => task with { Observed = task.Observed with { Health = TaskHealth.Unhealthy } }),
        ["it moves again"] = s =>
            s.Put(
                GetVolume(s) with
                {
                    Move = new("m", s["one"], s["two"], VolumeMovePhase.Copying, SampleObjects.Time),
                }
            ),
        ["the home is new"] = s => ChangeHome(s, home => home with { State = VolumeHomeState.New }),
        ["the home is not newer"] = s => ChangeHome(s, home => home with { Generation = 1 }),
        ["the home has other data"] = s => ChangeHome(s, home => home with { Lineage = "b" }),
        ["the copy is foreign"] = s => s.ChangeNode("two", node => node with { ForeignVolumes = [Name] }),
        ["the copy is not recorded as stale"] = s => s.Put(GetVolume(s) with { StaleNodes = [] }),
        ["the copy could not be read"] = s =>
            s.ChangeNode("two", node => node with { VolumeCopies = [Copy with { Kept = new(SampleObjects.Time) }] }),
    };

    [Theory]
    [InlineData("nothing", true)]
    [InlineData("a backup", true)]
    [InlineData("another volume has shrunk", true)]
    [InlineData("it has shrunk", false)]
    [InlineData("the home is suspected", false)]
    [InlineData("the home has lost its data", false)]
    [InlineData("the task is unhealthy", false)]
    [InlineData("it moves again", false)]
    [InlineData("the home is new", false)]
    [InlineData("the home is not newer", false)]
    [InlineData("the home has other data", false)]
    [InlineData("the copy is foreign", false)]
    [InlineData("the copy is not recorded as stale", false)]
    [InlineData("the copy could not be read", false)]
    public void A_copy_expires_only_while_a_working_home_supersedes_it(string fact, bool expires)
    {
        var sample = new SampleState();
        sample.AddVolume("one confirmed 2 db.1, two stale", "one current 2 db.1");
        ChangeHome(sample, home => home with { Lineage = "a" });
        sample.ChangeNode("two", node => node with { MadeVolumes = [new(Name)], VolumeCopies = [Copy] });
        sample.AddTask("db.1", "one");

        Facts[fact](sample);

        var holder = sample.State.Find(sample["two"])!;
        Assert.Equal(expires, KeptCopyRules.HasExpired(sample.State, holder, Name, SampleObjects.Time.AddDays(30)));
    }

    [Theory]
    [InlineData(SetAside, "on the node", true)]
    [InlineData(SetAside, "on the node, and in a stack", false)]
    [InlineData(SetAside, "elsewhere", false)]
    [InlineData(Name, "on the node", false)]
    public void A_current_volume_is_a_kept_copy_only_if_it_was_set_aside(string name, string place, bool isKept)
    {
        var sample = new SampleState();
        if (place != "elsewhere")
            sample.ChangeNode("two", node =>
                node with
                {
                    MadeVolumes = [new(name)],
                    VolumeCopies = [new(name, 1, VolumeCopyState.Current)],
                }
            );
        if (place == "on the node, and in a stack")
            sample.Put(SampleObjects.Volume(name));
        var holder = sample.State.Find(sample["two"])!;

        Assert.Equal(isKept, KeptCopyRules.FindAll(sample.State, holder).Any(copy => copy.Name == name));
    }

    private static Volume GetVolume(SampleState sample) => sample.State.FindVolume(Name)!;

    private static void ChangeHome(SampleState sample, Func<VolumeHome, VolumeHome> change) =>
        sample.Put(GetVolume(sample).UpdateHome(change(GetVolume(sample).Homes[0])));

    private static void ChangeTask(SampleState sample, Func<ServiceTask, ServiceTask> change) =>
        sample.Put(change(sample.State.Tasks.Single()));
}
