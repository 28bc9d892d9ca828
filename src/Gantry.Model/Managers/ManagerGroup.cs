namespace Gantry.Model.Managers;

/// <summary>What all managers of a cluster have on their disks. It is secret, and never in the store.</summary>
/// <param name="Authority">Certificate and private key of the CA for etcd, PEM. Workers have no certificate from it.</param>
/// <param name="Key">Encrypts the <see cref="SharedKeyFiles"/>.</param>
/// <param name="ElectionTimeout">How long a leader may be silent. All other timeouts of a failover derive from it.</param>
/// <param name="Acme">The settings of the first manager, for a cluster whose key folder has no shared options yet.</param>
public sealed record ManagerGroup(string Authority, byte[] Key, TimeSpan ElectionTimeout, InheritedAcmeSettings Acme)
{
    /// <summary>Whether the managers share an etcd that the user runs, instead of running its members.</summary>
    public bool HasExternalEtcd { get; init; }
}

/// <summary>The values of <c>--acme-directory</c> and <c>--acme-email</c>, and the content of <c>--acme-ca</c>.</summary>
public sealed record InheritedAcmeSettings(string Directory, string? Email = null, string? Roots = null);
