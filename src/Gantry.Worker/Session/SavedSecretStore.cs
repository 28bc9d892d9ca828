using Gantry.Model.Ids;
using Gantry.Model.Ingress;
using Gantry.Model.Secrets;
using Gantry.Model.Tasks;
using Gantry.Model.Threading;
using Gantry.Wire;
using Gantry.Worker.StateFiles;
using Gantry.Worker.Tasks;
using Microsoft.Extensions.Hosting;

namespace Gantry.Worker.Session;

/// <summary>
/// Gets secrets, configs and TLS keys from the manager, or from the disk while there is none. It saves the configs that the
/// node uses, and the others only if the cluster allows that.
/// </summary>
/// <param name="fetch">Asks the manager.</param>
internal sealed class SavedSecretStore(
    JsonStateFile<IReadOnlyList<SavedSecret>> file,
    Func<SecretKind, string, int, CancellationToken, Task<SecretValue?>> fetch,
    ManagerContactTracker contact,
    TimeProvider time
) : BackgroundService
{
    private static readonly Backoff RetryBackoff = new(TimeSpan.FromSeconds(1), TimeSpan.FromMinutes(1));

    private readonly Lock _lock = new();
    private readonly ChangeSignal _changed = new();
    private readonly Dictionary<TaskId, AssignedTask> _tasks = [];
    private IngressConfig _ingress = IngressConfig.None;
    private bool _allowsSecrets;
    private volatile HashSet<SavedSecretKey>? _wanted;
    private volatile IReadOnlyList<SavedSecret> _saved = file.Load(secrets => secrets) ?? [];

    /// <returns>Null if the version no longer exists.</returns>
    /// <exception cref="WorkerConnectionException">No manager has answered, and the value is not saved.</exception>
    public async Task<SecretValue?> GetAsync(SecretKind kind, string name, int version, CancellationToken ct)
    {
        var saved = _saved.FirstOrDefault(secret =>
            (secret.Key.Kind, secret.Key.Name, secret.Key.Version) == (kind, name, version)
        );
        try
        {
            return contact.HasHadContact
                ? await fetch(kind, name, version, ct)
                : throw new WorkerConnectionException(
                    $"Waiting for a manager: the {SecretKindNames.Format(kind)} {name} is not saved on this node."
                );
        }
        catch (WorkerConnectionException) when (saved is not null && contact.IsCutOff)
        {
            return new SecretValue(saved.Bytes);
        }
    }

    public void Follow(Assignments assignments)
    {
        lock (_lock)
        {
            if (assignments.IsFull)
            {
                _tasks.Clear();
                (_ingress, _allowsSecrets) = (IngressConfig.None, false);
            }

            foreach (var id in assignments.Gone)
                _tasks.Remove(id);
            foreach (var task in assignments.Tasks)
                _tasks[task.Id] = task;
            (_ingress, _allowsSecrets) = (assignments.Ingress ?? _ingress, assignments.SecretsOnDisk ?? _allowsSecrets);
            _wanted = [.. ListUsed().Where(key => _allowsSecrets || key.Kind == SecretKind.Config)];
        }

        _changed.Raise();
    }

    protected override async Task ExecuteAsync(CancellationToken stoppingToken)
    {
        for (var failures = 0; ; )
        {
            var changed = _changed.Next;
            failures = _wanted is not { } wanted || await TrySaveAsync(wanted, stoppingToken) ? 0 : failures + 1;
            if (failures > 0)
                changed = Task.WhenAny(changed, Task.Delay(RetryBackoff.GetDelay(failures - 1), time, stoppingToken));
            await changed.WaitAsync(stoppingToken);
        }
    }

    private IEnumerable<SavedSecretKey> ListUsed() =>
        [
            .. from task in _tasks.Values
            where
                task is { Desired: <= DesiredTaskState.Running, LocalRestartPolicy: not null }
                && !task.Observed.IsTerminal()
            from kind in (SecretKind[])[SecretKind.Secret, SecretKind.Config]
            from grant in task.Container.GetGrants(kind)
            select new SavedSecretKey(kind, grant.Source, grant.Version, $"{task.ServiceId}.{task.Revision}"),
            .. _ingress.Certificates.Select(c => new SavedSecretKey(
                SecretKind.Certificate,
                c.Name,
                c.Version,
                c.Fingerprint
            )),
            .. _ingress.Passwords.Select(p => new SavedSecretKey(
                SecretKind.Secret,
                p.Secret,
                p.Version,
                p.Fingerprint
            )),
        ];

    private async Task<bool> TrySaveAsync(HashSet<SavedSecretKey> wanted, CancellationToken ct)
    {
        var next = _saved.Where(secret => wanted.Contains(secret.Key)).ToList();
        var isComplete = true;
        foreach (var key in wanted.Except(next.Select(secret => secret.Key)).ToList())
        {
            try
            {
                if (await fetch(key.Kind, key.Name, key.Version, ct) is { } value)
                    next.Add(new SavedSecret(key, value.Bytes));
            }
            catch (Exception) when (!ct.IsCancellationRequested)
            {
                // Loop boundary. The manager is unreachable or locked, or the task has just ended.
                isComplete = false;
            }
        }

        if (next.SequenceEqual(_saved))
            return isComplete;
        if (next.Count > 0 && file.TryWrite(next))
        {
            _saved = next;
            return isComplete;
        }

        // Also after a failed write: the old file may have secrets that are no longer allowed on the disk.
        file.Delete();
        _saved = [];
        return isComplete && next.Count == 0;
    }
}
