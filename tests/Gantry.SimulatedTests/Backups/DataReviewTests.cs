using System.Text;
using Gantry.Client;
using Gantry.Client.Routes;
using Gantry.Model.Api;
using Gantry.Model.Provisioning;
using Gantry.SimulatedTests.Simulation;

namespace Gantry.SimulatedTests.Backups;

/// <summary>What the server announces for changes of data, and how it reports their progress.</summary>
public sealed class DataReviewTests
{
    private const string Yearly = "{backup: {schedule: '@yearly'}}";

    [Fact]
    public async Task Each_review_is_its_routes_own_names_no_command_and_changes_nothing()
    {
        await using var shop = await Shop.StartAsync(
            "{backup: {schedule: '@yearly', dump: pg_dump shop, volumes: [data, log]}}"
        );
        var (cluster, admin) = (shop.Cluster, new PageUser(shop.Cluster));
        shop.Exec = _ => new(0, "rows");
        var pinned = await shop.RunAsync("backup run shop_db");
        var backup = await shop.BackUpAsync();
        await shop.RunAsync("backup restore shop_data --yes");
        await cluster.DeployAsync(
            "jobs",
            "services: {nightly: {image: 'sim:runs', x-gantry: {cron: {schedule: '@yearly'}}}}"
        );
        await admin.GetAsync(JobApi.Run.Bind("jobs_nightly"));
        await shop.RunAsync("network create back");
        await shop.RunAsync("volume create files");
        await shop.RunAsync("notification silence add jobs --for 1h");
        await using var alerts = await AlertReceiver.StartAsync(cluster);
        await using var bucket = await SimulatedBucket.StartAsync(cluster);
        await shop.RunAsync("backup configure --s3 off");
        await cluster.AdvanceAsync(TimeSpan.FromSeconds(30));
        var channel = (await admin.GetAsync(NotificationApi.ListChannels)).Items[0].Name;
        var kept = (await admin.GetAsync(VolumeApi.Get.Bind("shop_data"))).Copies.Single();
        var hook = new AddChannelRequest("webhook", "http://127.0.0.1:9");
        (ApiRequest Request, ChangeRisk Risk)[] changes =
        [
            (BackupApi.Configure.Bind(new(S3: bucket.Address, Credentials: new("key", "secret"))), ChangeRisk.None),
            (BackupApi.Configure.Bind(new(VolumeSchedule: "off")), ChangeRisk.Disruption),
            (BackupApi.Run.Bind(new RunBackupRequest("shop")), ChangeRisk.None),
            (BackupApi.Run.Bind(new RunBackupRequest()), ChangeRisk.None),
            (BackupApi.Verify.Bind(new RunBackupRequest("shop_db")), ChangeRisk.None),
            (BackupApi.Pin.Bind(backup), ChangeRisk.None),
            (BackupApi.Unpin.Bind(pinned), ChangeRisk.Disruption),
            (BackupApi.Remove.Bind(backup), ChangeRisk.Loss),
            (BackupApi.Restore.Bind(new RestoreBackupRequest(backup)), ChangeRisk.Disruption),
            (BackupApi.Restore.Bind(new RestoreBackupRequest("shop_data", As: "before")), ChangeRisk.None),
            (BackupApi.Restore.Bind(new RestoreBackupRequest("shop_data", Path: "order")), ChangeRisk.Disruption),
            (BackupApi.LoadDump.Bind(backup, new("psql shop")), ChangeRisk.Loss),
            (BackupApi.ExportRecoveryKey, ChangeRisk.None),
            (BackupApi.RotateRecoveryKey, ChangeRisk.Disruption),
            (VolumeApi.Create.Bind(new CreateVolumeRequest("more")), ChangeRisk.None),
            (VolumeApi.Remove.Bind("files"), ChangeRisk.None),
            (VolumeApi.Remove.Bind(kept.Name).WithQuery("node", kept.Node), ChangeRisk.Loss),
            (VolumeApi.Use.Bind("shop_data", new(kept.Node, Copy: kept.Name)), ChangeRisk.Disruption),
            (VolumeApi.Move.Bind("shop_data", new("one")), ChangeRisk.Disruption),
            (NodeApi.Reboot.Bind("two", new(Force: true)), ChangeRisk.Disruption),
            (ResourceApi.Put(ResourceKind.Volume).Bind("shared", new(["one"])), ChangeRisk.Disruption),
            (ImageApi.Prune, ChangeRisk.None),
            (NetworkApi.Create.Bind(new CreateNetworkRequest("front")), ChangeRisk.None),
            (NetworkApi.Remove.Bind("back"), ChangeRisk.Disruption),
            (JobApi.Run.Bind("jobs_nightly"), ChangeRisk.None),
            (JobApi.Cancel.Bind("jobs_nightly", new()), ChangeRisk.Disruption),
            (JobApi.Suspend.Bind("jobs_nightly"), ChangeRisk.None),
            (JobApi.RunOnce.Bind("jobs_nightly", new(["true"])), ChangeRisk.None),
            (NotificationApi.PutChannel.Bind("other", hook), ChangeRisk.None),
            (NotificationApi.PutChannel.Bind(channel, hook), ChangeRisk.Disruption),
            (NotificationApi.TestChannel.Bind(channel), ChangeRisk.None),
            (NotificationApi.RemoveChannel.Bind(channel), ChangeRisk.Disruption),
            (NotificationApi.PutSilence.Bind("shop_db", new(TimeSpan.FromHours(1))), ChangeRisk.None),
            (NotificationApi.RemoveSilence.Bind("jobs"), ChangeRisk.None),
        ];
        var (revision, keys) = (cluster["one"].State!.Revision, bucket.Keys);

        foreach (var (request, risk) in changes)
        {
            var review = await admin.ReviewAsync(request);

            TestContext.Current.TestOutputHelper?.WriteLine($"{request.Path}: {string.Join(' ', review.Effects)}");
            Assert.Equal((request.Path, risk), (request.Path, review.Risk));
            AssertIsForPeople(review);
        }

        Assert.Equal(revision, cluster["one"].State!.Revision);
        Assert.Equal(keys, bucket.Keys);
        bucket.RefusesRequests = true;
        Assert.Equal("refused", (await admin.GetRefusalAsync(changes[0].Request.AsReview())).Code);
    }

    [Fact]
    public async Task A_lost_volume_is_given_up_only_by_name_and_its_failover_ends_with_a_running_service()
    {
        await using var shop = await Shop.StartAsync(Yearly);
        var admin = new PageUser(shop.Cluster);
        await shop.BackUpAsync();
        shop.Home.PowerOff();
        await shop.Cluster.AdvanceAsync(TimeSpan.FromMinutes(2));
        var failover = VolumeApi.FailOver.Bind("shop_data", new());

        ChangeReview[] reviews =
        [
            await admin.ReviewAsync(failover),
            await admin.ReviewAsync(VolumeApi.Reset.Bind("shop_data", new())),
        ];
        var progress = await admin.FollowAsync(failover.ExpectETag(reviews[0].Tag));

        Assert.All(reviews, review => Assert.Equal((ChangeRisk.Loss, "shop_data"), (review.Risk, review.Subject)));
        Assert.All(reviews, AssertIsForPeople);
        Assert.Equal(ChangeProgressState.Succeeded, progress.State);
        Assert.Contains(shop.Cluster.RunningContainers("shop_db"), container => container.Node.Name == "one");
    }

    [Fact]
    public async Task The_progress_of_a_backup_is_that_of_this_request_and_not_of_the_one_before()
    {
        await using var shop = await Shop.StartAsync("{backup: {schedule: '@yearly', command: flush}}", nodes: 1);
        var (admin, run) = (new PageUser(shop.Cluster), BackupApi.Run.Bind(new RunBackupRequest("shop")));

        Assert.Equal(ChangeProgressState.Succeeded, (await admin.FollowAsync(run)).State);
        Assert.Single(await shop.ListBackupsAsync());
        Assert.Equal(
            ChangeProgressState.Succeeded,
            (await admin.FollowAsync(BackupApi.Verify.Bind(new RunBackupRequest("shop_db")))).State
        );
        Assert.NotNull((await shop.ListBackupsAsync())[0].Drill);

        shop.Exec = _ => new(3, "");
        var failed = await admin.FollowAsync(run);
        Assert.Equal(ChangeProgressState.Failed, failed.State);
        Assert.Contains("exit code 3", failed.Problems.Single(), StringComparison.Ordinal);

        shop.Exec = _ => new(0, "");
        var condition = Assert.Single((await admin.GetAsync(StackApi.GetStatus)).Conditions);
        Assert.Equal(
            ChangeProgressState.Succeeded,
            (await admin.FollowAsync(PageUser.ToRequest(condition.Action))).State
        );
    }

    [Fact]
    public async Task A_volume_keeps_its_backups_after_a_restore_and_after_its_stack_is_removed()
    {
        await using var shop = await Shop.StartAsync(Yearly, nodes: 1);
        var admin = new PageUser(shop.Cluster);
        await shop.BackUpAsync();
        var savedAt = (await shop.ListBackupsAsync())[0].CreatedAt;
        await shop.RunAsync("stack stop shop");

        await admin.FollowAsync(BackupApi.Restore.Bind(new RestoreBackupRequest("shop_data", savedAt)));
        await admin.FollowAsync(BackupApi.Restore.Bind(new RestoreBackupRequest("shop_data", savedAt, As: "before")));
        Assert.False((await admin.GetAsync(VolumeApi.Get.Bind("shop_data"))).LacksBackup);
        await shop.RunAsync("stack rm shop --yes");
        await shop.Cluster.AdvanceAsync(TimeSpan.FromSeconds(30));

        var left = await admin.GetAsync(VolumeApi.Get.Bind("shop_data"));
        Assert.True(left is { Kept: true, BackedUpAt: not null });
        Assert.False((await admin.GetAsync(VolumeApi.Get.Bind("before"))).Kept);
        var review = await admin.ReviewAsync(VolumeApi.Remove.Bind("shop_data"));
        Assert.Equal("shop_data", review.Subject);
        Assert.Matches(@"keeps \d backups? of shop_data", review.Effects[^1]);
        Assert.Contains(
            review.Effects[^1],
            await shop.RunAsync("volume rm shop_data --dry-run"),
            StringComparison.Ordinal
        );
    }

    [Fact]
    public async Task A_restore_uses_no_backup_that_was_made_after_its_review()
    {
        await using var shop = await Shop.StartAsync(Yearly, nodes: 1);
        var (admin, restore) = (
            new PageUser(shop.Cluster),
            BackupApi.Restore.Bind(new RestoreBackupRequest("shop_data"))
        );
        await shop.BackUpAsync();
        var review = await admin.ReviewAsync(restore);
        await shop.BackUpAsync();

        Assert.Equal("precondition_failed", (await admin.GetRefusalAsync(restore.ExpectETag(review.Tag))).Code);
        Assert.Equal(
            ChangeProgressState.Succeeded,
            (await admin.FollowAsync(restore.ExpectETag((await admin.ReviewAsync(restore)).Tag))).State
        );
        Assert.Single(shop.Cluster.RunningContainers("shop_db"));
    }

    [Fact]
    public async Task A_dump_is_passed_to_its_command_once_and_a_failure_quotes_the_command()
    {
        await using var shop = await Shop.StartAsync(
            "{backup: {schedule: '@yearly', dump: pg_dump -U postgres shop}}",
            nodes: 1
        );
        var (admin, rows, loaded) = (new PageUser(shop.Cluster), new string('r', 1 << 20), new List<string>());
        shop.Exec = _ => new(0, rows);
        await shop.BackUpAsync();
        var item = (await admin.GetAsync(BackupApi.List)).Items.Single(file => file.LoadCommand is not null);
        var load = BackupApi.LoadDump.Bind(item.Backup!.Id, new(item.LoadCommand!));
        shop.Exec = _ => new(0, "") { OnInput = input => loaded.Add(Encoding.UTF8.GetString(input)) };

        Assert.Equal(
            "createdb -U postgres restored && psql -U postgres -v ON_ERROR_STOP=1 --single-transaction restored",
            item.LoadCommand
        );
        Assert.Equal(ChangeRisk.Disruption, (await admin.ReviewAsync(load)).Risk);
        Assert.Equal(ChangeProgressState.Succeeded, (await admin.FollowAsync(load)).State);
        Assert.Equal([rows], loaded);

        shop.Exec = _ => new(1, "") { Errors = "database restored already exists" };
        var failed = await admin.FollowAsync(load);
        Assert.Equal((ChangeProgressState.Failed, null), (failed.State, failed.NextStep));
        Assert.Contains("already exists", failed.Problems.Single(), StringComparison.Ordinal);
    }

    [Fact]
    public async Task A_run_that_fails_leads_to_its_log_also_for_a_deployer_of_one_stack()
    {
        await using var cluster = await TestCluster.StartAsync();
        await cluster.DeployAsync(
            "shop",
            "services: {nightly: {image: 'sim:exit-3-after-2s', restart: 'no', x-gantry: {cron: {schedule: '@yearly'}}}}"
        );
        var deployer = await PageUser.CreateAsync(cluster, "bo", "deployer:shop");

        var progress = await deployer.FollowAsync(JobApi.Run.Bind("shop_nightly"));

        Assert.Equal((ChangeProgressState.Failed, "jobs?job=shop_nightly&run=1"), (progress.State, progress.Page));
        await cluster.RunAsync("stack stop shop");
        var refusal = await deployer.GetRefusalAsync(JobApi.Run.Bind("shop_nightly").AsReview());
        Assert.DoesNotContain("gantry", refusal.GetReason(), StringComparison.Ordinal);
        Assert.Equal(StackApi.Start.Bind("shop").Path, refusal.NextStep?.Action?.Path);
    }

    private static void AssertIsForPeople(ChangeReview review)
    {
        // The fallback is the summary of the route, which begins with a verb.
        Assert.DoesNotMatch(@"^\w+s\b", review.Effects[0]);
        Assert.All(review.Effects, effect => Assert.DoesNotMatch("gantry | --", effect));
        Assert.Equal(review.Risk == ChangeRisk.Loss, review.Subject is not null);
    }
}
