using Gantry.Manager.Dispatch;
using Gantry.Model.Nodes;
using Gantry.Model.Services;
using Gantry.Model.Tasks;
using Gantry.Orchestration.Reconcile.Rollouts;
using Gantry.Wire;
using SampleObjects = Gantry.UnitTests.Store.SampleObjects;

namespace Gantry.UnitTests.Manager.Dispatch;

/// <summary>A tag may move while a revision runs: all its tasks run the image that the first of them found.</summary>
public sealed class ImagePinningTests : IAsyncLifetime
{
    private const string Digest = "busybox@sha256:aaaa";

    private InboxRig _rig = null!;

    private static CancellationToken Ct => TestContext.Current.CancellationToken;

    public async ValueTask InitializeAsync() => _rig = await InboxRig.OpenAsync();

    public ValueTask DisposeAsync() => _rig.DisposeAsync();

    [Fact]
    public async Task An_image_is_assigned_by_name_until_a_node_reports_it()
    {
        var first = await _rig.AddTaskAsync(1, _rig.Here);

        Assert.Equal("busybox:1.36", GetAssignment(first).Image);
    }

    [Fact]
    public async Task Later_tasks_of_the_revision_run_the_image_that_the_first_worker_reported()
    {
        var first = await _rig.AddTaskAsync(1, _rig.Here);
        await ReportAsync(first, Digest);

        var second = await _rig.AddTaskAsync(2, _rig.There);

        Assert.Equal(Digest, GetAssignment(second).Image);
        Assert.Equal("busybox:1.36", GetAssignment(second).Container.Image);
        Assert.False(_rig.Store.Current.FindRevision(_rig.Service.Id, 1)!.IsLocalImage);
    }

    [Fact]
    public async Task The_first_reported_image_wins_over_later_reports_for_the_tag()
    {
        var (first, second) = (await _rig.AddTaskAsync(1, _rig.Here), await _rig.AddTaskAsync(2, _rig.There));
        await ReportAsync(first, Digest);

        await ReportAsync(second, "busybox@sha256:bbbb");

        Assert.Equal(Digest, _rig.Store.Current.FindRevision(_rig.Service.Id, 1)!.PinnedImage);
    }

    [Fact]
    public async Task A_worker_cannot_make_the_others_run_an_image_of_another_name()
    {
        var first = await _rig.AddTaskAsync(1, _rig.Here);

        await ReportAsync(first, "evil.test/busybox@sha256:aaaa");

        Assert.Equal("busybox:1.36", GetAssignment(await _rig.AddTaskAsync(2, _rig.There)).Image);
    }

    [Fact]
    public async Task Another_revision_is_pinned_by_its_own_first_task()
    {
        var first = await _rig.AddTaskAsync(1, _rig.Here);
        await ReportAsync(first, Digest);
        await _rig.Store.UpdateAsync(tx => tx.Put(SampleObjects.Revision(_rig.Service.Id, 2)), Ct);

        var next = await _rig.AddTaskAsync(1, _rig.Here, revision: 2);

        Assert.Equal("busybox:1.36", GetAssignment(next).Image);
    }

    [Fact]
    public async Task An_image_from_no_registry_is_pinned_by_its_id_and_marked_so()
    {
        var first = await _rig.AddTaskAsync(1, _rig.Here);

        await ReportAsync(first, "sha256:cccc");

        var revision = _rig.Store.Current.FindRevision(_rig.Service.Id, 1)!;
        Assert.Equal(("sha256:cccc", true), (revision.PinnedImage, revision.IsLocalImage));
    }

    [Fact]
    public async Task A_node_that_waits_for_the_tag_is_sent_the_pinned_image()
    {
        var (first, second) = (await _rig.AddTaskAsync(1, _rig.Here), await _rig.AddTaskAsync(2, _rig.There));
        var lastSent = NodeAssignments.Build(ClusterWideAssignments.Build(_rig.Store.Current), _rig.There.Id);
        await ReportAsync(first, Digest);

        var next = NodeAssignments
            .Build(ClusterWideAssignments.Build(_rig.Store.Current), _rig.There.Id)
            .ToIncrementalUpdate(lastSent, term: 1, version: 2);

        Assert.Equal((second.Id, Digest), (Assert.Single(next!.Tasks).Id, next.Tasks[0].Image));
    }

    [Fact]
    public async Task A_registry_digest_is_assigned_from_the_start_and_reports_do_not_change_it()
    {
        var found = SampleObjects.Revision(_rig.Service.Id, 1) with
        {
            Container = new ContainerSpec("r.example:5000/busybox:1.36") { ImageDigest = "sha256:aaaa" },
        };
        await _rig.Store.UpdateAsync(tx => tx.Put(found), Ct);
        var first = await _rig.AddTaskAsync(1, _rig.Here);
        Assert.Equal("r.example:5000/busybox@sha256:aaaa", GetAssignment(first).Image);

        await ReportAsync(first, "r.example:5000/busybox@sha256:bbbb");

        Assert.Equal("r.example:5000/busybox@sha256:aaaa", GetAssignment(first).Image);
        Assert.Equal(
            ["r.example:5000/busybox:1.36", "r.example:5000/busybox@sha256:aaaa"],
            NodeAssignments.Build(ClusterWideAssignments.Build(_rig.Store.Current), _rig.There.Id).ImagesToKeep
        );
    }

    [Fact]
    public async Task Running_an_image_by_name_creates_no_pin_and_ignores_earlier_pins()
    {
        var first = await _rig.AddTaskAsync(1, _rig.Here);
        await _rig.Store.UpdateAsync(
            tx => tx.Put(_rig.Service with { FileSpec = _rig.Service.FileSpec with { ImageByName = true } }),
            Ct
        );
        await ReportAsync(first, Digest);
        Assert.Null(_rig.Store.Current.FindRevision(_rig.Service.Id, 1)!.PinnedImage);

        await _rig.Store.UpdateAsync(
            tx => tx.Put(SampleObjects.Revision(_rig.Service.Id, 1) with { PinnedImage = Digest }),
            Ct
        );

        Assert.Equal("busybox:1.36", GetAssignment(first).Image);
    }

    [Fact]
    public async Task A_deployment_warns_of_replicas_that_started_with_different_local_images()
    {
        foreach (var (slot, node) in new[] { (1, _rig.Here), (2, _rig.There) })
            await ReportAsync(await _rig.AddTaskAsync(slot, node), $"sha256:{slot:D64}", content: $"sha256:{slot:D64}");

        var warning = EngineWarningCollector.FindImageWarning(_rig.Store.Current, _rig.Service);

        Assert.Contains("differs from the one that new tasks get", warning, StringComparison.Ordinal);
    }

    [Fact]
    public async Task A_digest_pins_a_name_however_it_is_written()
    {
        var first = await _rig.AddTaskAsync(1, _rig.Here);

        await ReportAsync(first, $"docker.io/library/{Digest}");

        Assert.Equal($"docker.io/library/{Digest}", GetAssignment(first).Image);
    }

    /// <param name="isPulled">containerd's image store lists a digest in both cases.</param>
    [Theory]
    [InlineData(true, Digest)]
    [InlineData(false, "sha256:cccc")]
    public async Task A_revision_with_the_hash_of_one_engine_gets_the_content_ID_from_a_node(
        bool isPulled,
        string pinned
    )
    {
        var first = await _rig.AddTaskAsync(1, _rig.Here);
        await ReportAsync(first, Digest, content: "0123");
        var before = GetAssignment(first);
        var image = new NodeImage("sha256:aaaa", 1) { ContentId = "sha256:cccc", Digests = isPulled ? [Digest] : [] };

        foreach (var reported in (NodeImage[])[image, image with { ContentId = "sha256:dddd" }])
            await _rig.Store.UpdateAsync(tx => RevisionImageUpdater.Apply(tx, new(_rig.Here.Id, [reported])), Ct);

        var after = GetAssignment(first);
        Assert.Equal((pinned, "sha256:cccc"), (after.Image, after.ImageContent));
        Assert.Equal(before.Container, after.Container);
    }

    private AssignedTask GetAssignment(ServiceTask task) =>
        NodeAssignments.Build(ClusterWideAssignments.Build(_rig.Store.Current), task.NodeId!.Value).Tasks[task.Id];

    private Task ReportAsync(ServiceTask task, string image, string? content = null) =>
        _rig.ReportAsync(
            (
                task.NodeId == _rig.Here.Id ? _rig.Here : _rig.There,
                task,
                new ObservedTaskStatus(TaskState.Ready, _rig.Time.GetUtcNow(), "Ready to start.")
                {
                    ImageIdentity = image,
                    ImageContent = content,
                }
            )
        );
}
