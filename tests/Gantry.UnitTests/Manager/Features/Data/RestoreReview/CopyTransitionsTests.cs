using Gantry.Manager.Features.Data.Backups;
using Gantry.Manager.Features.Data.RestoreReview;
using Gantry.Model.Backups;
using Gantry.Model.Events;
using Gantry.Model.Jobs;
using Gantry.Model.Nodes;
using Gantry.Model.Settings;
using Gantry.Model.Sources;
using Gantry.Model.Volumes;
using Gantry.Store;
using Gantry.UnitTests.Store;

namespace Gantry.UnitTests.Manager.Features.Data.RestoreReview;

/// <summary>Tests what a copy of a cluster keeps of the original.</summary>
public sealed class CopyTransitionsTests
{
    private static readonly S3Address Bucket = new("s3://backups/prod", "https://s3.example", "eu");

    private readonly SampleState _sample = new();

    [Theory]
    [InlineData("the bucket", true)]
    [InlineData("an earlier bucket", false)]
    [InlineData("a disk", false)]
    [InlineData("the bucket, of the original's original", false)]
    public void Only_the_backups_in_the_current_bucket_of_the_original_stay(string place, bool stays)
    {
        var s3 = place == "an earlier bucket" ? Bucket with { Url = "s3://earlier" } : Bucket;
        _sample.Put(_sample.State.GetBackupSettings() with { S3 = Bucket });
        _sample.Put(
            new BackupRepository("shop.1", "shop", "location", [])
            {
                S3 = place == "a disk" ? null : s3,
                Original = place.EndsWith("original", StringComparison.Ordinal)
                    ? new SampleObjects().Ids.CreateClusterId()
                    : null,
            }
        );
        _sample.Put(SampleState.CreateBackup());

        var copy = Separate();

        Assert.Equal(stays, copy.GetAll<VolumeBackup>().Any());
        Assert.Equal(stays, copy.GetAll<BackupRepository>().Any());
        Assert.All(copy.GetAll<BackupRepository>(), repository => Assert.NotNull(repository.Original));
        Assert.Null(copy.GetBackupSettings().S3);
    }

    [Fact]
    public void A_shared_volume_becomes_a_local_one_that_waits_for_a_restore()
    {
        _sample.Put(new Volume("shop", new VolumeSpec("shop_shared") { SharedOn = "one" }, []));
        _sample.AddVolume("remote");

        var copy = Separate();

        Assert.Equal(new VolumeSpec("shop_shared"), copy.FindVolume("shop_shared")!.Spec);
        Assert.Single(copy.FindVolume("shop_shared")!.Homes);
        Assert.Equal("remote", copy.FindVolume(SampleState.VolumeName)!.Spec.Driver);
    }

    [Fact]
    public void No_work_of_the_original_goes_on()
    {
        var job = _sample.EnsureService("job");
        _sample.EnsureService("oneoff");
        _sample.Put(_sample.EnsureService("web") with { IsRemoved = true });
        var run = new JobRun(job.Id, 1, "shop", "job", 1, JobTrigger.Manual, JobRunState.Succeeded, SampleObjects.Time);
        _sample.Put(run);
        _sample.Put(run with { Number = 2, State = JobRunState.Running });
        _sample.Put(new GitSource("shop", new("https://git.example/shop"), []));
        _sample.Put(new AuditForwarding("tcp://syslog.example"));
        _sample.Put(new JoinToken(default, NodeRole.Worker, [], SampleObjects.Time, DateTimeOffset.MaxValue, 1, "ann"));

        var copy = Separate();

        Assert.Equal([run], copy.JobRuns);
        Assert.Equal("job", Assert.Single(copy.Services, service => !service.IsRemoved).Name);
        Assert.True(copy.GetAll<GitSource>().Single().IsPaused);
        Assert.Empty(copy.GetAll<AuditForwarding>());
        Assert.Empty(copy.JoinTokens);
    }

    [Fact]
    public void Only_the_first_resume_is_an_event()
    {
        _sample.Put(_sample.State.Settings with { Copy = new ClusterCopy(default, S3: null, IsPaused: true) });
        var change = _sample.BeginChange();

        CopyTransitions.Resume(change.Tx, change.Actor, change.Now);
        CopyTransitions.Resume(change.Tx, change.Actor, change.Now);

        Assert.Single(change.Tx.Events);
    }

    private Snapshot Separate()
    {
        var change = _sample.BeginChange();
        CopyTransitions.Separate(change.Tx, keyFiles: [], change.Ids.CreateClusterId(), change.Now);
        return change.Tx.State;
    }
}
