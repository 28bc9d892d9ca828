using Gantry.Model.Api;
using Gantry.Model.Backups;
using Gantry.Model.Jobs;
using Gantry.Model.Services;
using Gantry.Model.Stacks;
using Gantry.Model.Volumes;
using Gantry.Orchestration.Dangers;
using Gantry.UnitTests.Store;

namespace Gantry.UnitTests.Orchestration.Dangers;

/// <summary>Services are written in YAML's flow style. The results are the subjects of the dangers.</summary>
public sealed class DangerFinderTests
{
    private const string Volumes = """
        volumes:
          data:
          other:
          slot: {name: 'slot-{{.Task.Slot}}'}
          first: {name: slot-1}
          nfs: {driver_opts: {type: nfs, o: 'ro,addr=a', device: ':/x'}}
          same: {driver_opts: {type: nfs, o: 'addr=a', device: ':/x'}}
          far: {driver_opts: {type: nfs, o: 'ro,addr=b', device: ':/x'}}
          next: {driver_opts: {type: nfs, o: 'addr=a', device: ':/y'}}
          bound: {driver_opts: {type: none, o: bind, device: /srv}}
          ram: {driver_opts: {type: tmpfs, device: tmpfs}}
          ram2: {driver_opts: {type: tmpfs, device: tmpfs}}
        """;

    private const string PgPath = "/var/lib/postgresql/data";
    private const string Web = "web: {image: web}";
    private const string App = "db: {image: app, volumes: ['data:/d']}";
    private const string Job = "db: {image: app, deploy: {mode: replicated-job}, volumes: ['data:/d']}";
    private const string OtherJob = "db: {image: app, deploy: {mode: replicated-job}, volumes: ['other:/d']}";
    private const string Reader = "web: {image: web, volumes: ['data:/r']}";
    private const string Postgres = $"db: {{image: postgres, volumes: ['data:{PgPath}']}}";
    private const string Unnamed = "db: {image: app, volumes: ['/d']}";
    private const string WithPgData =
        $"db: {{image: postgres, environment: [PGDATA={PgPath}/pg], volumes: ['data:{PgPath}']}}";
    private const string WithParentMount = "db: {image: postgres, volumes: ['data:/var/lib/postgresql']}";
    private const string WithSubpath =
        "db: {image: app, volumes: [{type: volume, source: data, target: /d, volume: {subpath: new}}]}";

    private readonly SampleState _sample = new();

    /// <param name="copied">The volume of which a node has a standby copy.</param>
    [Theory]
    [InlineData(Web, App, "shop_data", true)]
    [InlineData(App, App, "shop_data", false)]
    [InlineData(Web, "db: {image: app, volumes: ['slot:/d']}", "slot-1", true)]
    [InlineData(Web, "db: {image: app, volumes: ['slot:/d']}", "slot-2", false)]
    // The image may declare a volume.
    [InlineData(Web, "db: {image: app}", "unnamed 1", true)]
    [InlineData(Web, "db: {image: app}", "unnamed 2", false)]
    [InlineData(Web, "db: {image: app, volumes: ['/srv:/d']}", "unnamed 1", false)]
    [InlineData(Web, "db: {image: app, volumes: ['/srv:/other']}", "unnamed 1", true)]
    public void A_new_volume_is_a_danger_if_a_copy_of_it_exists(
        string before,
        string after,
        string copied,
        bool isDanger
    )
    {
        var volume = Expand(copied);
        AddVolumes(VolumeStandby.GetName(volume));

        Assert.Equal(isDanger ? [volume] : [], Find(before, after, Danger.EmptyStart));
        Assert.Empty(EmptyStartFinder.DescribeCopies(_sample.State, "shop_other"));
    }

    [Theory]
    [InlineData(false, 1, App, "shop_data")]
    [InlineData(false, 0, App, "")]
    [InlineData(true, 1, "db: {image: app, volumes: ['other:/o:ro', 'data:/d']}", "shop_data")]
    [InlineData(true, 1, "db: {image: app}", "")]
    public void A_backup_counts_as_a_copy_if_it_has_data(bool isDump, int files, string after, string expected)
    {
        var snapshot = new BackupSnapshot(isDump ? "shop_db.1.dump" : "shop_data", "s", files, 1, 1)
        {
            IsDump = isDump,
        };
        _sample.Put(SampleState.CreateBackup() with { Snapshots = [snapshot] });

        Assert.Equal(expected, string.Join(' ', Find(Web, after, Danger.EmptyStart)));
    }

    [Theory]
    [InlineData(App, "db: {image: app, volumes: ['other:/d']}", "shop_data", true)]
    [InlineData(App, "db: {image: app, volumes: ['other:/d']}", "shop_data, shop_other", false)]
    [InlineData(App, "db: {image: app, volumes: ['/srv:/d']}", "shop_data", false)]
    [InlineData(App, "db: {image: app, volumes: [{type: tmpfs, target: /d}]}", "shop_data", false)]
    [InlineData(App, WithSubpath, "shop_data", true)]
    [InlineData(App, "db: {image: app}", "shop_data", false)]
    [InlineData(Postgres, "db: {image: postgres}", "shop_data", true)]
    [InlineData(App, $"db: {{image: app, volumes: ['other:/d']}}, {Reader}", "shop_data", false)]
    [InlineData("db: {image: app, volumes: ['first:/d']}", "db: {image: app, volumes: ['slot:/d']}", "slot-1", false)]
    [InlineData(Job, OtherJob, "shop_data", true)]
    [InlineData($"{Job}, web: {{image: web, volumes: ['slot:/r']}}", OtherJob, "shop_data", true)]
    [InlineData($"{Job}, {Reader}", OtherJob, "shop_data", false)]
    [InlineData(Job, "new: {image: app, volumes: ['other:/d']}", "shop_data", false)]
    // A service may have been renamed.
    [InlineData(App, "new: {image: app, volumes: ['other:/d']}", "shop_data", true)]
    [InlineData(App, "new: {image: web, volumes: ['other:/d']}", "shop_data", false)]
    [InlineData(Postgres, $"new: {{image: postgis, volumes: ['other:{PgPath}']}}", "shop_data", true)]
    [InlineData(Postgres, Web, "shop_data", false)]
    [InlineData(
        Postgres,
        $"a: {{image: postgres, volumes: ['other:{PgPath}']}}, b: {{image: postgres, volumes: ['data:{PgPath}']}}",
        "shop_data",
        false
    )]
    // A removed service has left its unnamed volume.
    [InlineData(Web, App, "unnamed 1", true)]
    [InlineData(Web, App, "unnamed 1, shop_data", false)]
    [InlineData(Web, "db: {image: app, volumes: ['/srv:/d']}", "unnamed 1", false)]
    [InlineData(Web, Job, "unnamed 1", false)]
    // Only the writer's data counts, and a volume that is mounted elsewhere can still be read.
    [InlineData(
        "db: {image: app, volumes: ['data:/d:ro']}",
        "db: {image: app, volumes: ['other:/d']}",
        "shop_data",
        false
    )]
    [InlineData(Postgres, $"db: {{image: postgres, volumes: ['data:/old', 'other:{PgPath}']}}", "shop_data", false)]
    [InlineData(Unnamed, Unnamed, "unnamed 1", false)]
    [InlineData(Unnamed, App, "unnamed 1", true)]
    [InlineData(Unnamed, "db: {image: app}", "unnamed 1", true)]
    public void A_change_is_a_danger_if_a_service_would_start_without_its_data(
        string before,
        string after,
        string existing,
        bool isDanger
    )
    {
        var volumes = existing.Split(", ").Select(Expand).ToArray();
        AddVolumes(volumes);

        Assert.Equal(isDanger ? [volumes[0]] : [], Find(before, after, Danger.EmptyStart));
    }

    [Theory]
    [InlineData("data", "replicas: 2", true)]
    [InlineData("data", "replicas: 1", false)]
    [InlineData("slot", "replicas: 2", false)]
    [InlineData("/srv/{{.Task.ID}}", "replicas: 2", false)]
    [InlineData("data", "replicas: 2, placement: {max_replicas_per_node: 1}", false)]
    [InlineData("nfs", "replicas: 2, placement: {max_replicas_per_node: 1}", true)]
    [InlineData("data", "mode: global", false)]
    public void Replicas_of_a_database_must_not_share_their_files(string source, string deploy, bool isDanger)
    {
        var database = CreateDatabase("db", source, deploy);

        Assert.Equal(isDanger, Find(Web, database, Danger.SecondWriter).Count > 0);
        Assert.Empty(Find(database, database, Danger.SecondWriter));
    }

    [Theory]
    [InlineData("data", "data", "", true)]
    [InlineData("data", "data", "replicas: 0", false)]
    [InlineData("data", "other", "", false)]
    [InlineData("slot", "first", "", true)]
    [InlineData("first", "slot", "", true)]
    [InlineData("/srv", "/srv", "", true)]
    [InlineData("/srv", "/srv", "placement: {constraints: [node.hostname == none]}", false)]
    [InlineData("/srv", "bound", "", true)]
    [InlineData("nfs", "same", "", true)]
    [InlineData("nfs", "far", "", false)]
    [InlineData("ram", "ram2", "", false)]
    [InlineData("/srv", "/other", "", false)]
    [InlineData("nfs", "next", "", false)]
    public void Two_databases_must_not_share_their_files(string one, string other, string deploy, bool isDanger)
    {
        var both = $"{CreateDatabase("a", one, "")}, {CreateDatabase("b", other, deploy)}";

        Assert.Equal(isDanger ? 1 : 0, Find(Web, both, Danger.SecondWriter).Count);
    }

    [Theory]
    [InlineData("replicas: 2", true, true)]
    [InlineData("replicas: 2", false, false)]
    [InlineData("replicas: 2, mode: replicated-job", true, false)]
    public void The_replicas_of_an_unknown_image_are_suspected_only_if_they_serve_existing_data(
        string deploy,
        bool exists,
        bool isSuspected
    )
    {
        AddVolumes(exists ? ["shop_data"] : []);

        var scaled = $"db: {{image: app, deploy: {{{deploy}}}, volumes: ['data:/d']}}";

        Assert.Equal(isSuspected, Find(App, scaled, Danger.SecondWriter).Count > 0);
        Assert.Empty(Find(scaled, scaled, Danger.SecondWriter));
    }

    [Theory]
    [InlineData(Postgres, null, true)]
    [InlineData(App, null, true)]
    [InlineData($"db: {{image: postgres, volumes: ['/srv:{PgPath}']}}", null, true)]
    [InlineData("db: {image: app, volumes: ['/srv:/d']}", null, false)]
    [InlineData(Postgres, JobRunState.Running, true)]
    [InlineData(Postgres, JobRunState.Succeeded, false)]
    public void A_command_must_not_start_the_program_that_has_the_files_open(
        string service,
        JobRunState? earlierCommand,
        bool isSuspected
    )
    {
        var spec = Declare(service).Services[0];
        var command = CreateCommand(spec);
        if (earlierCommand is { } state)
        {
            Declare(Web);
            var earlier = _sample.Put(
                _sample.EnsureService("oneoff") with
                {
                    FileSpec = spec with { Name = "oneoff" },
                }
            );
            _sample.Put(new JobRun(earlier.Id, 1, "shop", "oneoff", 1, JobTrigger.Manual, state, SampleObjects.Time));
        }

        var found = SecondWriterFinder.FindForCommand(DeclaredStack.Read(_sample.State, "shop"), command);

        Assert.Equal(isSuspected, found.Any());
    }

    [Theory]
    [InlineData("nothing", true)]
    [InlineData("shop_data", false)]
    public void A_kept_copy_is_a_danger_only_if_the_volume_is_gone(string existing, bool isDanger)
    {
        AddVolumes(existing, SetAsideVolumeName.Create("shop_data", SampleObjects.Time));

        Assert.Equal(isDanger, Find(Web, App, Danger.EmptyStart).Count > 0);
    }

    [Fact]
    public void The_copy_of_a_volume_for_one_node_is_a_danger_for_a_global_service()
    {
        var volume = $"slot-{_sample["two"]}";
        AddVolumes(VolumeStandby.GetName(volume));

        Assert.Equal(
            [volume],
            Find(Web, "db: {image: app, deploy: {mode: global}, volumes: ['slot:/d']}", Danger.EmptyStart)
        );
    }

    [Fact]
    public void A_dump_is_no_danger_while_the_service_has_one_of_its_volumes()
    {
        _sample.Put(SampleState.CreateBackup() with { Snapshots = [new("dump", "s", 1, 1, 1) { IsDump = true }] });
        AddVolumes("shop_other");

        Assert.Empty(Find(Web, "db: {image: app, volumes: ['data:/d', 'other:/o']}", Danger.EmptyStart));
    }

    [Theory]
    [InlineData("nothing", "restore b'")]
    [InlineData("shop_other", "restore shop_data --at")]
    public void The_advice_restores_no_volume_that_still_exists(string existing, string advice)
    {
        var backup = SampleState.CreateBackup();
        _sample.Put(backup with { Snapshots = [.. backup.Snapshots, new("shop_other", "o", 1, 1, 1)] });
        AddVolumes(existing);

        Assert.Contains(advice, Assert.Single(FindAll(Web, App)).Message, StringComparison.Ordinal);
    }

    /// <param name="folders">Where the node finds a database in <c>shop_data</c>.</param>
    [Theory]
    [InlineData(Postgres, WithPgData, "/", true)]
    [InlineData(Postgres, WithPgData, "/ /pg/", false)]
    [InlineData(Postgres, WithPgData, "/ /other/", true)]
    [InlineData(WithPgData, WithPgData, "/", false)]
    [InlineData(Postgres, WithParentMount, "/", true)]
    [InlineData(Postgres, WithParentMount, "/ /18/docker/", false)]
    [InlineData(App, WithSubpath, "/ /other/", true)]
    [InlineData($"db: {{image: postgres, volumes: ['other:{PgPath}']}}", WithPgData, "/", false)]
    public void Another_data_folder_is_a_danger_unless_it_has_a_database(
        string before,
        string after,
        string folders,
        bool isDanger
    )
    {
        VolumeDiskUsage[] contents = [new("shop_data", 1, 1) { DatabaseFolders = folders.Split(' ') }];

        var suspects = FindAll(before, after);

        Assert.Equal(isDanger, suspects.Exists(suspect => suspect.IsConfirmed(_sample.State, contents)));
    }

    /// <param name="inBank">The services of another stack, in which <c>data</c> is the same volume.</param>
    [Theory]
    [InlineData(App, Web, Web, "shop_data")]
    [InlineData(App, Reader, Web, "")]
    [InlineData(App, Web, Reader, "")]
    [InlineData("db: {image: app, volumes: ['first:/d']}", "db: {image: app, volumes: ['slot:/d']}", Web, "")]
    [InlineData("db: {image: app, volumes: ['slot:/d']}", "db: {image: app, volumes: ['first:/d']}", Web, "")]
    [InlineData("db: {image: app, volumes: ['/srv:/d']}", Web, Web, "/srv")]
    public void An_unattended_change_is_a_danger_if_no_service_would_use_some_data(
        string before,
        string after,
        string inBank,
        string expected
    )
    {
        AddVolumes("shop_data", "slot-1");
        DeclareBank(inBank);

        var abandoned = FindAll(before, after, isUnattended: true).Where(danger => danger.Kind == Danger.AbandonedData);

        Assert.Equal(expected, string.Join(' ', abandoned.Select(danger => danger.Subject)));
    }

    [Theory]
    [InlineData(true)]
    [InlineData(false)]
    public void An_unattended_change_must_not_remove_all_services(bool hadServices)
    {
        if (hadServices)
            Declare(Web);
        var previous = _sample.State;
        _sample.Put(SampleObjects.Stack("shop", revision: 2));
        _sample.Put(SampleObjects.StackRevision("shop", 2) with { Services = [] });

        Assert.Equal(hadServices, DangerFinder.Find(previous, _sample.State, "shop", isUnattended: true).Count > 0);
    }

    [Theory]
    [InlineData("image: postgres", "image: postgres, command: [postgres, -d, '1']", true)]
    [InlineData("image: postgres", "image: postgres, deploy: {mode: replicated-job}", true)]
    [InlineData("image: postgres", "image: postgres, command: [psql]", false)]
    [InlineData("image: postgres, command: [psql]", "image: postgres", false)]
    public void A_tool_may_mount_the_files_of_a_database_but_a_second_server_may_not(
        string one,
        string other,
        bool isDanger
    )
    {
        var both = $"a: {{{one}, volumes: ['data:{PgPath}']}}, b: {{{other}, volumes: ['data:{PgPath}']}}";

        var suspects = FindAll(Web, both);

        Assert.Equal(isDanger, suspects.Exists(suspect => suspect.IsConfirmed(_sample.State, contents: [])));
    }

    [Fact]
    public void Replicas_may_read_the_same_database() =>
        Assert.Empty(FindAll(Web, $"db: {{image: postgres, deploy: {{replicas: 2}}, volumes: ['data:{PgPath}:ro']}}"));

    [Theory]
    [InlineData(null, true, true)]
    [InlineData("bank", false, false)]
    [InlineData("shop", false, true)]
    public void A_database_of_another_stack_is_a_second_writer_while_both_run(
        string? stopped,
        bool isDanger,
        bool isDangerForCommand
    )
    {
        DeclareBank(Postgres);
        var previous = _sample.State;
        var spec = Declare(Postgres).Services[0];
        if (stopped is not null)
            _sample.Put(_sample.State.FindStack(stopped)! with { IsStopped = true });
        var shop = DeclaredStack.Read(_sample.State, "shop") with { Services = [] };

        Assert.Equal(isDanger, DangerFinder.Find(previous, _sample.State, "shop", isUnattended: false).Count > 0);
        Assert.Equal(isDangerForCommand, SecondWriterFinder.FindForCommand(shop, CreateCommand(spec)).Any());
    }

    [Fact]
    public void A_command_may_run_a_tool_on_the_files_of_a_database()
    {
        var spec = Declare(Postgres).Services[0];
        var command = CreateCommand(spec with { Container = spec.Container with { Command = ["psql"] } });

        Assert.Empty(SecondWriterFinder.FindForCommand(DeclaredStack.Read(_sample.State, "shop"), command));
    }

    [Theory]
    [InlineData("oneoff")]
    [InlineData("job")]
    public void A_command_has_one_danger_for_a_job_whichever_of_them_has_an_unfinished_run(string running)
    {
        var spec = Declare(CreateDatabase("job", "data", "mode: replicated-job")).Services[0];
        var command = _sample.Put(_sample.EnsureService("oneoff") with { FileSpec = spec with { Name = "oneoff" } });
        var job = _sample.Put(_sample.EnsureService("job") with { FileSpec = spec });
        var id = running == "job" ? job.Id : command.Id;
        _sample.Put(new JobRun(id, 1, "shop", running, 1, JobTrigger.Manual, JobRunState.Running, SampleObjects.Time));

        Assert.Single(SecondWriterFinder.FindForCommand(DeclaredStack.Read(_sample.State, "shop"), command));
    }

    [Fact]
    public void Two_databases_with_the_same_constraints_share_a_folder_although_no_node_meets_them_yet()
    {
        const string Deploy = "placement: {constraints: [node.hostname == none]}";
        var both = $"{CreateDatabase("a", "/srv", Deploy)}, {CreateDatabase("b", "/srv", Deploy)}";

        Assert.Equal(["/srv"], Find(Web, both, Danger.SecondWriter));
    }

    [Fact]
    public void The_servers_of_different_databases_may_share_a_volume() =>
        Assert.Empty(FindAll(Web, $"{Postgres}, b: {{image: mysql, volumes: ['data:/var/lib/mysql']}}"));

    [Fact]
    public void The_replicas_of_a_sidecar_are_no_second_writers()
    {
        var spec = Declare(CreateDatabase("db", "data", "replicas: 2")).Services[0];
        var stack = DeclaredStack.Read(_sample.State, "shop");
        var sidecar = spec with { Container = spec.Container with { VolumesFrom = "web" } };

        Assert.Empty(
            SecondWriterFinder.FindDangers(stack with { Services = [] }, stack.With(new("shop", [sidecar], [], [])))
        );
    }

    [Theory]
    [InlineData(true, false)]
    [InlineData(false, true)]
    public void A_single_task_of_an_unknown_image_may_write_to_the_volume_of_another_stack(
        bool isTask,
        bool isSuspected
    )
    {
        AddVolumes("shop_data");
        DeclareBank(App);
        if (isTask)
            _sample.Put(_sample.State.FindStack("bank")! with { Origin = StackOrigin.Task });

        Assert.Equal(isSuspected, Find(Web, App, Danger.SecondWriter).Count > 0);
    }

    /// <param name="service">The one that is asked about; null for all.</param>
    [Theory]
    [InlineData("data", 2, null, true)]
    [InlineData("data", 2, "db", true)]
    [InlineData("data", 2, "web", false)]
    [InlineData("data", 1, null, false)]
    [InlineData("nfs", 2, null, false)]
    [InlineData("/srv", 2, null, false)]
    public void Replicas_get_a_warning_only_for_a_local_volume(string source, int replicas, string? service, bool warns)
    {
        Declare($"db: {{image: app, deploy: {{replicas: {replicas}}}, volumes: ['{source}:/d']}}");

        Assert.Equal(
            warns,
            SecondWriterFinder.DescribeReplicas(DeclaredStack.Read(_sample.State, "shop"), service).Any()
        );
    }

    [Theory]
    [InlineData("data", true)]
    [InlineData("/srv", false)]
    public void A_writer_in_another_stack_gets_a_warning_only_for_a_local_volume(string source, bool warns)
    {
        var service = $"db: {{image: app, volumes: ['{source}:/d']}}";
        DeclareBank(service);
        Declare(service);

        Assert.Equal(warns, SecondWriterFinder.DescribeOtherStacks(DeclaredStack.Read(_sample.State, "shop")).Any());
    }

    private static Service CreateCommand(ServiceSpec spec) =>
        new SampleObjects(seed: 2).Service("db") with
        {
            FileSpec = spec,
            OneOffOf = "db",
        };

    private static string CreateDatabase(string name, string source, string deploy) =>
        $"{name}: {{image: postgres, deploy: {{{deploy}}}, volumes: ['{source}:{PgPath}']}}";

    /// <summary><c>unnamed SLOT</c> stands for the unnamed volume of <c>db</c> at <c>/d</c>.</summary>
    private static string Expand(string volume) =>
        volume.Split(' ') is ["unnamed", var slot]
            ? VolumeNameTemplate.Expand(
                AnonymousVolume.GetNameTemplate("shop_db", "/d"),
                Convert.ToInt32(slot, 10),
                node: null
            )
            : volume;

    private void AddVolumes(params string[] names) =>
        _sample.ChangeNode("one", node => node with { MadeVolumes = [.. names.Select(name => new VolumeSpec(name))] });

    private StackSpec Declare(string services) => _sample.Declare($"services: {{{services}}}\n{Volumes}");

    private void DeclareBank(string services) =>
        _sample.Declare($"services: {{{services}}}\nvolumes: {{data: {{name: shop_data}}}}", "bank");

    // What only the files on a node can decide is in StorageChangeTests.
    private List<string> Find(string before, string after, string kind) =>
        [
            .. FindAll(before, after)
                .Where(danger => danger.Kind == kind && danger.Change is null)
                .Select(danger => danger.Subject),
        ];

    private List<SuspectedDanger> FindAll(string before, string after, bool isUnattended = false)
    {
        Declare(before);
        var previous = _sample.State;
        Declare(after);
        return DangerFinder.Find(previous, _sample.State, "shop", isUnattended);
    }
}
