using System.Collections.ObjectModel;
using Gantry.Model.Ingress;
using Gantry.Model.Secrets;

namespace Gantry.Model.Certificates;

/// <summary>A key pair that the cluster uses towards the outside, with its certificate: one for all nodes.</summary>
/// <param name="Name">Given by a user, or made from the source and the host: <c>auto:app.example.com</c>.</param>
public sealed record StoredIngressCertificate(string Name, IngressCertificateSource Source, DateTimeOffset UpdatedAt)
    : IEncryptedObject
{
    /// <summary>Counts renewals from 1. 0: there is none yet.</summary>
    public int Version { get; init; }

    /// <summary>The names in it.</summary>
    public IReadOnlyList<string> Hosts
    {
        get;
        init => field = value ?? [];
    } = [];

    /// <summary>The certificate and its intermediates, PEM.</summary>
    public string Chain
    {
        get;
        init => field = value ?? "";
    } = "";

    /// <summary>The encrypted private key, PKCS#8 in PEM.</summary>
    public byte[] SealedKey
    {
        get;
        init => field = value ?? [];
    } = [];

    public DateTimeOffset ValidFrom { get; init; }

    public DateTimeOffset ValidUntil { get; init; }

    /// <summary>While an ACME server checks the host.</summary>
    public IReadOnlyList<AcmeChallenge> Challenges
    {
        get;
        init => field = value ?? [];
    } = [];

    /// <summary>Why it could not be obtained or renewed, for display. Null: no problem.</summary>
    public string? Problem { get; init; }

    /// <summary>Failed attempts in a row.</summary>
    public int Failures { get; init; }

    /// <summary>No further attempt before this time.</summary>
    public DateTimeOffset? RetryAt { get; init; }

    /// <summary>A deploy can bring <see cref="RetryAt"/> forward, but not before this time.</summary>
    public DateTimeOffset? EarliestRetryAt { get; init; }

    /// <summary>Why the ACME server could not validate the host at its last try; null if it has not failed.</summary>
    public string? ValidationProblem { get; init; }

    /// <summary>When the ACME server will have forgotten all failed validations of the host, which it limits.</summary>
    public DateTimeOffset? ValidationsForgottenAt { get; init; }

    /// <summary>The ACME server at which the attempts have failed.</summary>
    public string? FailedDirectory { get; init; }

    /// <summary>The ACME server that has issued it; null if that is unknown.</summary>
    public string? Directory { get; init; }

    /// <summary>When the ACME server wants it renewed (RFC 9773); null if it has not said so.</summary>
    public DateTimeOffset? SuggestedRenewAt { get; init; }

    /// <summary>The time at which a third of the certificate's lifetime remains, or an earlier one that its issuer suggests.</summary>
    public DateTimeOffset RenewAt
    {
        get
        {
            var regular = ValidUntil - ((ValidUntil - ValidFrom) / 3);
            return SuggestedRenewAt < regular ? SuggestedRenewAt.Value : regular;
        }
    }

    public IReadOnlyDictionary<string, string> Labels
    {
        get;
        init => field = value ?? ReadOnlyDictionary<string, string>.Empty;
    } = ReadOnlyDictionary<string, string>.Empty;

    public StoredIngressCertificate WithoutFailures() =>
        this with
        {
            Problem = null,
            Failures = 0,
            RetryAt = null,
            EarliestRetryAt = null,
            ValidationProblem = null,
            ValidationsForgottenAt = null,
            FailedDirectory = null,
        };

    byte[] IEncryptedObject.Ciphertext => SealedKey;

    string IEncryptedObject.Description => $"the key of the certificate {Name}";

    IEncryptedObject IEncryptedObject.WithCiphertext(byte[] ciphertext, string fingerprint) =>
        this with
        {
            SealedKey = ciphertext,
        };
}
