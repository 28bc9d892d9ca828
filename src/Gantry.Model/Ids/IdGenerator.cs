using System.Security.Cryptography;

namespace Gantry.Model.Ids;

/// <summary>Generates ids: cryptographically random in production, seeded in tests and simulations so that runs are reproducible.</summary>
public sealed class IdGenerator
{
    private readonly Lock _lock = new();
    private readonly Random? _seeded;

    private IdGenerator(Random? seeded) => _seeded = seeded;

    public static IdGenerator Secure() => new(null);

    public static IdGenerator Seeded(int seed) => new(new Random(seed));

    public TaskId NextTask() => new(Next());

    public ServiceId NextService() => new(Next());

    public NodeId NextNode() => new(Next());

    public DeploymentId NextDeployment() => new(Next());

    public JoinTokenId NextJoinToken() => new(Next());

    public CredentialId NextCredential() => new(Next());

    public ClusterId NextCluster() => new(Next());

    private RandomId Next()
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
