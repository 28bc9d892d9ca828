using Gantry.Manager.Features.Volumes;
using Gantry.Manager.State;
using Gantry.Manager.State.Memory;
using Gantry.Manager.Transport;
using Gantry.Model.Ids;
using Gantry.Model.Volumes;
using Gantry.UnitTests.Manager.State;
using Gantry.UnitTests.Manager.Transport;
using Gantry.Wire;
using Microsoft.Extensions.Logging.Abstractions;

namespace Gantry.UnitTests.Manager.Features.Volumes;

/// <summary>The nodes <c>one</c> and <c>two</c> have the volume of a relative mount.</summary>
public sealed class VolumeCopyInspectorTests : IAsyncLifetime
{
    private const string Name = "shop_project-files.data";

    private static readonly NodeCommandResponse Failure = new() { Problem = "The disk has failed." };

    private readonly SampleState _sample = new();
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

        static object Answer(bool? hasData) =>
            hasData is { } known
                ? new List<VolumeDiskUsage> { new(Name, 1, 1) { Project = new(HasData: known) } }
                : Failure;
    }

    [Fact]
    public async Task A_comparison_of_files_is_refused_if_one_node_fails()
    {
        var inspector = CreateInspector(new FileComparison([], [], []), Failure);

        await Assert.ThrowsAsync<ApiProblemException>(() =>
            inspector.CompareFilesAsync(new(Name, new([]), new(1)), Ct)
        );
    }

    private VolumeCopyInspector CreateInspector(object fromOne, object fromTwo) =>
        new(
            _store,
            ScriptedWorker.CreateClient(
                _store,
                (node, _) => node == _sample["one"] ? fromOne : fromTwo,
                TimeProvider.System
            ),
            TimeProvider.System
        );
}
