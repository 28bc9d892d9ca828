using System.Security.Cryptography;

namespace Gantry.Model.Ids;

/// <summary>
/// Generates ids: cryptographically random in production, seeded in tests and simulations so that runs are
/// reproducible.
/// </summary>
public sealed class IdGenerator
{
    private readonly Lock _lock = new();
    private readonly Random? _seeded;

    private IdGenerator(Random? seeded) => _seeded = seeded;

    public static IdGenerator CreateSecure() => new(null);

    public static IdGenerator CreateSeeded(int seed) => new(new Random(seed));

    public TaskId CreateTaskId() => new(CreateId());

    public ServiceId CreateServiceId() => new(CreateId());

    public NodeId CreateNodeId() => new(CreateId());

    public DeploymentId CreateDeploymentId() => new(CreateId());

    public JoinTokenId CreateJoinTokenId() => new(CreateId());

    public CredentialId CreateCredentialId() => new(CreateId());

    public ClusterId CreateClusterId() => new(CreateId());

    private RandomId CreateId()
    {
        Span<byte> bytes = stackalloc byte[10];
        if (_seeded is null)
        {
            RandomNumberGenerator.Fill(bytes);
            return RandomId.From(bytes);
        }

        lock (_lock)
            _seeded.NextBytes(bytes);
        return RandomId.From(bytes);
    }
}
