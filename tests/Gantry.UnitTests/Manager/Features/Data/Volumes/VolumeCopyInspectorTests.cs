using Gantry.Manager.Changes;
using Gantry.Manager.Features.Data.Volumes;
using Gantry.Model.Ids;
using Gantry.Model.Tasks;
using Gantry.Model.Volumes;
using Gantry.Store;
using Gantry.Store.Memory;
using Gantry.Testing;
using Gantry.UnitTests.Manager.Transport;
using Gantry.UnitTests.Store;
using Gantry.Wire;
using Microsoft.Extensions.Logging.Abstractions;

namespace Gantry.UnitTests.Manager.Features.Data.Volumes;

/// <summary>At first, the nodes <c>one</c> and <c>two</c> have the volume of a relative mount.</summary>
public sealed class VolumeCopyInspectorTests : IAsyncLifetime
{
    private const string Name = "shop_project-files.data";

    private static readonly NodeCommandResponse Failure = new() { Problem = "The disk has failed." };

    private readonly SampleState _sample = new();
    private readonly ManualTime _time = new();
    private StateStore _store = null!;

    private static CancellationToken Ct => TestContext.Current.CancellationToken;

    public async ValueTask InitializeAsync()
    {
        _store = await StateStore.OpenAsync(
            new MemoryBackend(),
            IdGenerator.CreateSeeded(1),
            TimeProvider.System,
            NullLogger<StateStore>.Instance,
            Ct
        );
        await _store.UpdateAsync(
            tx =>
            {
                foreach (var node in (string[])["one", "two"])
                    tx.Put(_sample.State.FindNode(node)! with { MadeVolumes = [new(Name)] });
            },
            Ct
        );
    }

    public ValueTask DisposeAsync() => _store.DisposeAsync();

    /// <summary>Each value tells whether a container has changed the files. It is null if that is unknown.</summary>
    [Theory]
    [InlineData(false, false, false)]
    [InlineData(false, true, true)]
    [InlineData(false, null, null)]
    [InlineData(null, true, true)]
    public async Task A_volume_counts_as_unchanged_only_if_each_node_says_so(bool? onOne, bool? onTwo, bool? expected)
    {
        var statuses = await CreateInspector(Answer(onOne), Answer(onTwo)).InspectProjectVolumesAsync("shop", Ct);

        Assert.Equal(expected, Assert.Single(statuses).Value?.HasData);
    }

    /// <summary>Only the copy on <c>two</c> has changed.</summary>
    [Theory]
    [InlineData(VolumeCopyState.Current, VolumeCopyState.Stale, false, false)]
    [InlineData(VolumeCopyState.Stale, VolumeCopyState.Stale, false, true)]
    [InlineData(VolumeCopyState.Current, VolumeCopyState.Current, true, false)]
    public async Task A_stale_copy_counts_as_changed_only_if_there_is_no_current_one(
        VolumeCopyState onOne,
        VolumeCopyState onTwo,
        bool isHomeOnOne,
        bool hasData
    )
    {
        foreach (var (name, state) in new[] { ("one", onOne), ("two", onTwo) })
            _sample.ChangeNode(name, node =>
                node with
                {
                    MadeVolumes = [new(Name)],
                    VolumeCopies = [new(Name, 1, state)],
                }
            );
        if (isHomeOnOne)
            _sample.Put(SampleObjects.Volume(Name).AddHome(_sample["one"], VolumeHomeState.Confirmed, []));
        await StoreSampleAsync();

        var statuses = await CreateInspector(Answer(false), Answer(true)).InspectProjectVolumesAsync("shop", Ct);

        Assert.Equal(hasData, Assert.Single(statuses).Value?.HasData);
    }

    [Fact]
    public async Task The_volumes_of_another_stack_are_left_out() =>
        Assert.Empty(await CreateInspector(Answer(true), Answer(true)).InspectProjectVolumesAsync("bank", Ct));

    [Theory]
    [InlineData("", "", "one unmarked, two unmarked", "{}", true)]
    [InlineData("", "", "one unmarked", "{}", false)]
    [InlineData("", "one confirmed 1", "one unmarked, two unmarked", "{}", false)]
    [InlineData("mode: global", "", "one unmarked, two unmarked", "{}", false)]
    [InlineData("mode: global", "", "one stale 1", "{}", true)]
    [InlineData("", "", "one unmarked, two unmarked", "{driver: remote}", false)]
    [InlineData("", "", "one shared 1, two shared 1", "{}", false)]
    public async Task A_user_must_choose_between_local_copies_if_the_current_one_is_unknown(
        string deploy,
        string record,
        string copies,
        string volume,
        bool mustChoose
    )
    {
        _sample.AddVolume(record, copies);
        await StoreSampleAsync();
        var stack = _sample.Declare(
            $"services: {{db: {{image: a, deploy: {{{deploy}}}, volumes: ['data:/d', 'log:/l']}}}}\nvolumes: {{data: {volume}, log: {{}}}}"
        );

        var choices = await CreateInspector(Failure, Failure).FindChoicesAsync(stack, Ct);

        Assert.Equal(mustChoose ? [SampleState.VolumeName] : [], choices.Select(choice => choice.Volume));
    }

    [Fact]
    public async Task Each_slot_has_its_own_choice_which_tells_the_size_and_state_of_each_copy()
    {
        const string Second = "data-2";
        _sample.ChangeNode("one", node => node with { MadeVolumes = [new(Second), new("other")] });
        _sample.ChangeNode("two", node =>
            node with
            {
                MadeVolumes = [new(Second)],
                VolumeCopies = [new(Second, 1, VolumeCopyState.Stale)],
            }
        );
        await StoreSampleAsync();
        var stack = _sample.Declare(
            "services: {db: {image: a, deploy: {replicas: 2}, volumes: ['v:/d']}}\nvolumes: {v: {name: 'data-{{.Task.Slot}}'}}"
        );
        List<VolumeDiskUsage> measured = [new(Second, 2048, 0) { ModifiedAt = SampleObjects.Time }];

        var choices = await CreateInspector(measured, Failure).FindChoicesAsync(stack, Ct);

        Assert.Matches(
            @"data-2 .* one: 2.*, last changed 2030-01-01.*; two: .*\(stale\)",
            Assert.Single(choices).Copies
        );
    }

    [Theory]
    [InlineData("", true)]
    [InlineData("one confirmed 1", false)]
    public async Task A_deploy_waits_for_the_report_of_a_copy_unless_the_volume_has_a_home(string record, bool waits)
    {
        _sample.AddVolume(record);
        await StoreSampleAsync();
        var stack = _sample.Declare("services: {db: {image: a, volumes: ['data:/d']}}\nvolumes: {data: {}}");
        List<VolumeDiskUsage> unreported = [new(SampleState.VolumeName, 0, 0)];

        var waiting = CreateInspector(unreported, Failure, _time).RefreshHomelessAsync(stack, Ct);

        await AssertWaitsAsync(waits, waiting);
    }

    [Theory]
    [InlineData("", true)]
    [InlineData("one incomplete 1", true)]
    [InlineData("one current 1", false)]
    public async Task A_restore_waits_until_its_node_reports_a_complete_copy(string copies, bool waits)
    {
        _sample.AddVolume("", copies);
        await StoreSampleAsync();

        var waiting = CreateInspector(Failure, Failure, _time)
            .WaitForRestoreAsync(SampleState.VolumeName, _sample["one"], Ct);

        await AssertWaitsAsync(waits, waiting);
    }

    [Theory]
    [InlineData(DesiredTaskState.Running, true)]
    [InlineData(DesiredTaskState.Shutdown, false)]
    public async Task A_restore_waits_until_the_task_on_a_stale_copy_is_told_to_stop(
        DesiredTaskState desired,
        bool waits
    )
    {
        _sample.AddVolume("one confirmed 1, two stale");
        _sample.Put(_sample.AddTask("db.1", "two") with { Desired = desired });
        await StoreSampleAsync();

        var waiting = CreateInspector(Failure, Failure, _time).WaitForStopRequestsAsync(SampleState.VolumeName, Ct);

        await AssertWaitsAsync(waits, waiting);
    }

    [Fact]
    public async Task A_comparison_of_files_is_refused_if_one_node_fails()
    {
        var inspector = CreateInspector(new FileComparison([], [], []), Failure);

        await Assert.ThrowsAsync<ChangeRefusedException>(() =>
            inspector.CompareFilesAsync(new(Name, new([]), new(1)), Ct)
        );
    }

    private static object Answer(bool? hasData) =>
        hasData is { } known
            ? new List<VolumeDiskUsage> { new(Name, 1, 1) { Project = new(HasData: known) } }
            : Failure;

    private async Task AssertWaitsAsync(bool waits, Task waiting)
    {
        Assert.Equal(waits, !waiting.IsCompleted);
        _time.Advance(TimeSpan.FromMinutes(1));
        await waiting;
    }

    private ValueTask StoreSampleAsync() =>
        _store.UpdateAsync(
            tx =>
            {
                var state = _sample.State;
                state.Nodes.Where(node => node.Name != "three").ToList().ForEach(node => tx.Put(node));
                state.Volumes.ToList().ForEach(volume => tx.Put(volume));
                state.Services.ToList().ForEach(service => tx.Put(service));
                state
                    .Services.SelectMany(service => state.GetRevisions(service.Id))
                    .ToList()
                    .ForEach(revision => tx.Put(revision));
                state.Tasks.ToList().ForEach(task => tx.Put(task));
            },
            Ct
        );

    private VolumeCopyInspector CreateInspector(object fromOne, object fromTwo, TimeProvider? time = null) =>
        new(
            _store,
            ScriptedWorker.CreateClient(
                _store,
                (node, _) => node == _sample["one"] ? fromOne : fromTwo,
                TimeProvider.System
            ),
            time ?? TimeProvider.System
        );
}
