using Gantry.Model.Ids;
using Gantry.Model.Ingress;
using Gantry.Model.Secrets;
using Gantry.Model.Services;
using Gantry.Model.Tasks;
using Gantry.Testing;
using Gantry.Wire;
using Gantry.Worker.Session;
using Gantry.Worker.StateFiles;
using Gantry.Worker.Tasks;
using Microsoft.Extensions.Logging.Abstractions;

namespace Gantry.UnitTests.Worker.Session;

/// <summary>What a node writes to its disk, for a boot without a manager.</summary>
public sealed class SavedSecretStoreTests : IDisposable
{
    private readonly DirectoryInfo _folder = Directory.CreateTempSubdirectory("saved-secrets-");

    private static CancellationToken Ct => TestContext.Current.CancellationToken;

    [Theory]
    [InlineData(false, "site")]
    [InlineData(true, "password site tls users")]
    public async Task Only_configs_are_saved_without_permission_and_nothing_from_a_driver_or_for_a_task_that_stays_down(
        bool allowsSecrets,
        string expected
    )
    {
        var container = new ContainerSpec("web")
        {
            Configs = [CreateGrant("site")],
            Secrets =
            [
                CreateGrant("password"),
                CreateGrant("vault") with
                {
                    Driver = new("vault", new Dictionary<string, string>(), new Dictionary<string, string>()),
                },
            ],
        };
        var running = CreateTask(1, container);
        AssignedTask[] tasks =
        [
            running,
            CreateTask(2, "stopping") with
            {
                Desired = DesiredTaskState.Shutdown,
            },
            CreateTask(3, "ended") with
            {
                Observed = TaskState.Failed,
            },
            CreateTask(4, "job") with
            {
                LocalRestartPolicy = null,
            },
        ];
        var ingress = IngressConfig.None with { Certificates = [new("tls", 1, [])], Passwords = [new("users", 1)] };

        var saved = await SaveAsync(
            new Assignments(Term: 1, Version: 1, IsFull: true, tasks, [])
            {
                Ingress = ingress,
                SecretsOnDisk = allowsSecrets,
            }
        );

        Assert.Equal(expected, string.Join(' ', saved.Select(secret => secret.Key.Name).Order(StringComparer.Ordinal)));
    }

    [Theory]
    [InlineData(true)]
    [InlineData(false)]
    public async Task A_full_assignment_replaces_the_earlier_tasks_and_the_permission(bool allowsSecrets)
    {
        var first = new Assignments(Term: 1, Version: 1, IsFull: true, [CreateTask(1, "earlier")], [])
        {
            SecretsOnDisk = true,
        };
        var container = new ContainerSpec("web") { Configs = [CreateGrant("site")], Secrets = [CreateGrant("key")] };
        var second = first with { Tasks = [CreateTask(2, container)], SecretsOnDisk = allowsSecrets ? true : null };

        var saved = await SaveAsync(first, second);

        Assert.Equal(allowsSecrets ? ["key", "site"] : ["site"], saved.Select(secret => secret.Key.Name));
    }

    [Theory]
    [InlineData("key", true, true)]
    [InlineData("key", false, false)]
    [InlineData("other", true, false)]
    public async Task A_saved_value_is_used_only_while_no_manager_answers(string name, bool isCutOff, bool isUsed)
    {
        await SaveAsync(
            new Assignments(Term: 1, Version: 1, IsFull: true, [CreateTask(1, "key")], []) { SecretsOnDisk = true }
        );
        var time = new ManualTime();
        var contact = new ManagerContactTracker(time);
        contact.RecordContact();
        time.Advance(TimeSpan.FromMinutes(isCutOff ? 1 : 0));
        using var store = new SavedSecretStore(
            OpenFile(),
            (_, _, _, _) => throw new WorkerConnectionException("Refused."),
            contact,
            time
        );

        var error = await Record.ExceptionAsync(() =>
            store.GetAsync(SecretKind.Secret, name, CreateGrant(name).Version, Ct)
        );

        Assert.Equal(isUsed ? null : typeof(WorkerConnectionException), error?.GetType());
    }

    [Fact]
    public async Task The_file_is_deleted_when_the_permission_is_withdrawn()
    {
        var allowed = new Assignments(Term: 1, Version: 1, IsFull: true, [CreateTask(1, "key")], [])
        {
            SecretsOnDisk = true,
        };
        await SaveAsync(allowed);
        var time = TimeProvider.System;
        using var store = new SavedSecretStore(
            OpenFile(),
            (_, _, _, _) => throw new WorkerConnectionException("Refused."),
            new(time),
            time
        );

        store.Follow(allowed with { SecretsOnDisk = false });
        await store.StartAsync(Ct);

        await WorkerNode.WaitUntilAsync(() => _folder.GetFiles().Length == 0);
        await store.StopAsync(Ct);
    }

    [Theory]
    [InlineData("fetch")]
    [InlineData("fetch of a replacement")]
    [InlineData("write")]
    public async Task A_value_is_saved_later_after_a_failed_attempt(string failed)
    {
        if (failed == "fetch of a replacement")
            await SaveAsync(
                new Assignments(Term: 1, Version: 1, IsFull: true, [CreateTask(1, "old")], []) { SecretsOnDisk = true }
            );
        var time = new ManualTime();
        var attempts = 0;
        using var store = new SavedSecretStore(OpenFile(), FetchAsync, new ManagerContactTracker(time), time);
        store.Follow(
            new Assignments(Term: 1, Version: 1, IsFull: true, [CreateTask(1, "key")], []) { SecretsOnDisk = true }
        );

        await store.StartAsync(Ct);

        await WorkerNode.WaitUntilAsync(() =>
        {
            time.Advance(TimeSpan.FromSeconds(1));
            return OpenFile().Load(secrets => secrets) is [{ Key.Name: "key" }];
        });
        await store.StopAsync(Ct);

        Task<SecretValue?> FetchAsync(SecretKind kind, string name, int version, CancellationToken ct)
        {
            if (++attempts > 1)
                Directory.CreateDirectory(_folder.FullName);
            else if (failed == "write")
                _folder.Delete();
            else
                throw new WorkerConnectionException("Locked.");
            return Task.FromResult<SecretValue?>(new([1]));
        }
    }

    public void Dispose() => _folder.Delete(recursive: true);

    private static SecretOrConfigMount CreateGrant(string name) => new(name, $"/{name}");

    private static AssignedTask CreateTask(int slot, string secret) =>
        CreateTask(slot, new ContainerSpec("web") { Secrets = [CreateGrant(secret)] });

    private static AssignedTask CreateTask(int slot, ContainerSpec container) =>
        new(
            IdGenerator.CreateSeeded(slot).CreateTaskId(),
            "shop",
            "web",
            default,
            slot,
            1,
            "hash",
            "web",
            container,
            DesiredTaskState.Running,
            TaskState.Running
        )
        {
            LocalRestartPolicy = new ServiceSpec("web", container).Restart,
        };

    private JsonStateFile<IReadOnlyList<SavedSecret>> OpenFile() =>
        new WorkerStateFiles(
            _folder.FullName,
            machineFolder: null,
            TimeProvider.System,
            NullLogger<WorkerStateFiles>.Instance
        ).Secrets;

    private async Task<IReadOnlyList<SavedSecret>> SaveAsync(params Assignments[] updates)
    {
        var time = TimeProvider.System;
        var file = OpenFile();
        var fetched = new TaskCompletionSource(TaskCreationOptions.RunContinuationsAsynchronously);
        using var store = new SavedSecretStore(file, FetchAsync, new ManagerContactTracker(time), time);
        foreach (var assignments in updates)
            store.Follow(assignments);
        await store.StartAsync(Ct);
        await fetched.Task.WaitAsync(Ct);

        // The store writes the file before it next looks at its cancellation token.
        await store.StopAsync(Ct);
        return file.Load(secrets => secrets) ?? [];

        Task<SecretValue?> FetchAsync(SecretKind kind, string name, int version, CancellationToken ct)
        {
            fetched.TrySetResult();
            return Task.FromResult<SecretValue?>(new SecretValue([1]));
        }
    }
}
