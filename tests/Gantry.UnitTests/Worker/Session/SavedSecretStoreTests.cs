using Gantry.Model.Ids;
using Gantry.Model.Ingress;
using Gantry.Model.Secrets;
using Gantry.Model.Services;
using Gantry.Model.Tasks;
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

    private async Task<IReadOnlyList<SavedSecret>> SaveAsync(Assignments assignments)
    {
        var time = TimeProvider.System;
        var file = new WorkerStateFiles(
            _folder.FullName,
            machineFolder: null,
            time,
            NullLogger<WorkerStateFiles>.Instance
        ).Secrets;
        var fetched = new TaskCompletionSource(TaskCreationOptions.RunContinuationsAsynchronously);
        using var store = new SavedSecretStore(file, FetchAsync, new ManagerContactTracker(time), time);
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
