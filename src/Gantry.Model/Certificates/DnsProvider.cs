using Gantry.Model.Secrets;

namespace Gantry.Model.Certificates;

/// <summary>How the cluster answers the ACME DNS challenge for a domain and the names below it.</summary>
/// <param name="SealedVariables">The provider's environment variables as JSON, encrypted with the data key.</param>
public sealed record DnsProvider(string Domain, DnsProviderSettings Settings, byte[] SealedVariables) : IEncryptedObject
{
    byte[] IEncryptedObject.Ciphertext => SealedVariables;

    string IEncryptedObject.Description => $"the DNS credentials of {Domain}";

    bool IEncryptedObject.IsNeededByTasks => false;

    public bool Covers(string host) => host == Domain || host.EndsWith($".{Domain}", StringComparison.Ordinal);

    IEncryptedObject IEncryptedObject.WithCiphertext(byte[] ciphertext, string fingerprint) =>
        this with
        {
            SealedVariables = ciphertext,
        };
}

/// <summary>The options that lego gets for a domain.</summary>
/// <param name="Provider">lego's code for the DNS service, such as <c>rfc2136</c>. See https://go-acme.github.io/lego/dns</param>
/// <param name="Resolvers">The DNS servers that see the public zone, as <c>HOST[:PORT]</c>. Null: those of the manager.</param>
/// <param name="Delay">Waits this long instead of checking that the record is published. Null: checks.</param>
public sealed record DnsProviderSettings(
    string Provider,
    IReadOnlyList<string>? Resolvers = null,
    TimeSpan? Delay = null
);
