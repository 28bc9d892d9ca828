using System.Net;
using System.Security.Cryptography.X509Certificates;
using Gantry.Model.Ids;

namespace Gantry.Manager.Crypto;

/// <summary>
/// The cluster's own certificate authority: created at the first start, stored in the key folder, replaced on request.
/// </summary>
internal sealed class ClusterCertificateAuthority
{
    public static readonly TimeSpan ServerLifetime = TimeSpan.FromDays(90);

    /// <summary>
    /// Certificates are valid from this long before their issue, because clocks of other machines may be behind, mostly
    /// due to a wrong time zone.
    /// </summary>
    public static readonly TimeSpan BackdateMargin = TimeSpan.FromDays(1);

    private readonly Lock _lock = new();
    private readonly ClusterCaFiles _files;
    private ClusterCaKeys _keys;

    private ClusterCertificateAuthority(ClusterCaFiles files, ClusterCaKeys keys) => (_files, _keys) = (files, keys);

    /// <summary>The current keys. To read several values consistently, take them from one instance.</summary>
    public ClusterCaKeys Keys => Volatile.Read(ref _keys);

    /// <summary>
    /// PEM of every CA that may have signed manager certificates, the current one first: what clients pin.
    /// </summary>
    public string CertificatePem => string.Join('\n', Keys.Accepted.Select(a => a.ExportCertificatePem()));

    /// <summary>Fingerprint of the current CA, 64 hexadecimal digits: contained in join tokens.</summary>
    public string Fingerprint => Keys.Fingerprint;

    /// <summary>Fingerprints of all accepted CAs, the current one first, separated by commas.</summary>
    public string Fingerprints => Keys.AllFingerprints;

    public DateTimeOffset ValidUntil => new(Keys.Issuing.NotAfter);

    public static ClusterCertificateAuthority Open(EncryptionKeyStore keys, DateTimeOffset now)
    {
        var files = new ClusterCaFiles(keys);
        if (files.Read() is { } known)
            return new ClusterCertificateAuthority(files, known);
        var created = ClusterCaKeys.Create(now);
        files.WriteFirst(created);
        return new ClusterCertificateAuthority(files, created);
    }

    /// <summary>
    /// Switches to a new CA; the previous one is still accepted. Idempotent: only the CA with this fingerprint is
    /// replaced.
    /// </summary>
    /// <returns>The fingerprint of the current CA.</returns>
    public string Replace(string fingerprint, DateTimeOffset now)
    {
        lock (_lock)
        {
            if (_keys.Fingerprint == fingerprint)
            {
                var next = _keys.CreateSuccessor(now);
                _files.Replace(next);
                Volatile.Write(ref _keys, next);
            }

            return _keys.Fingerprint;
        }
    }

    /// <summary>Reads the files again, after another manager or a restore has changed them.</summary>
    public void Reload()
    {
        lock (_lock)
        {
            if (_files.Read() is { } keys && keys.AllFingerprints != Fingerprints)
                Volatile.Write(ref _keys, keys);
        }
    }

    /// <summary>Stops accepting the previous CA. Idempotent.</summary>
    public void ForgetBefore()
    {
        lock (_lock)
        {
            _files.ForgetBefore();
            if (_keys.Before is not null)
                Volatile.Write(ref _keys, _keys.WithoutBefore());
        }
    }

    public X509Certificate2 IssueServer(
        IEnumerable<string> names,
        IEnumerable<IPAddress> addresses,
        DateTimeOffset now
    ) => Keys.IssueServer(names, addresses, now);

    public X509Certificate2 IssueNode(PublicKey key, NodeId node, TimeSpan lifetime, DateTimeOffset now) =>
        Keys.IssueNode(key, node, lifetime, now);
}
