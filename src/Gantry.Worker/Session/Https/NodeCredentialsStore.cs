using System.Security.Cryptography;
using System.Security.Cryptography.X509Certificates;
using System.Text;
using System.Text.Json;
using Gantry.Host.Files;
using Gantry.Model.Ids;
using Gantry.Wire;

namespace Gantry.Worker.Session.Https;

/// <summary>
/// Stores the node's identity across restarts. The private key identifies the node: it is created here, never leaves
/// the machine, and stays the same when certificates are renewed. Everything else came from the manager.
/// </summary>
internal sealed class NodeCredentialsStore(string path)
{
    private const string KeyFile = "node.key";
    private const string JoinResponseFile = "node.json";

    /// <summary>Fingerprints of all CAs that the node has ever trusted, one per line.</summary>
    private const string AuthoritiesFile = "authorities.sha256";

    private const string EpochFile = "epoch";
    private const string FirstIdFile = "first-node.id";

    /// <summary>
    /// The files that make a data directory that of a worker. The key is not among them: backups know the node by it.
    /// </summary>
    public static IReadOnlyList<string> Files { get; } = [JoinResponseFile, AuthoritiesFile, EpochFile];

    public string Path { get; } = path;

    /// <summary>
    /// Creates a certificate signing request in PEM for the node's key, and the key if there is none. Names in the
    /// request are ignored.
    /// </summary>
    public string CreateSigningRequest()
    {
        using var key = OpenOrMakeKey();
        return new CertificateRequest("CN=gantry-node", key, HashAlgorithmName.SHA256).CreateSigningRequestPem();
    }

    /// <returns>Null if this folder has not joined a cluster.</returns>
    /// <exception cref="InvalidDataException">The files are unreadable or incomplete.</exception>
    public NodeCredentials? Read()
    {
        if (!File.Exists(GetPath(JoinResponseFile)))
            return null;
        try
        {
            return CreateCredentials(ReadResponse(), File.ReadAllText(GetPath(KeyFile)));
        }
        catch (Exception ex) when (ex is JsonException or CryptographicException or FileNotFoundException)
        {
            throw new InvalidDataException(
                $"Cannot read the identity of this node in {Path}: {ex.Message} Move {JoinResponseFile} away, and join again with a new token.",
                ex
            );
        }
    }

    /// <summary>Stores the manager's response. After a crash in between, the previous files are still valid.</summary>
    public NodeCredentials Save(JoinResponse response)
    {
        var credentials = CreateCredentials(response, File.ReadAllText(GetPath(KeyFile)));

        // A node that joins afresh may be joining another cluster.
        if (!File.Exists(GetPath(JoinResponseFile)))
            File.Delete(GetPath(EpochFile));
        else if (FindFirstId() is null && ReadResponse().NodeId is var previous && previous != response.NodeId)
            SaveFirstId(previous);
        SaveKnownAuthorities(credentials.Fingerprints);
        Write(JoinResponseFile, JsonWithoutDefaults.WriteBytes(response));
        return credentials;
    }

    /// <summary>
    /// Whether a CA with this fingerprint ever belonged to this node's cluster: unit files keep the token of the first
    /// start.
    /// </summary>
    public bool HasKnown(string fingerprint) =>
        ReadKnownAuthorities().Contains(fingerprint) || Read()?.Fingerprints.Split(',').Contains(fingerprint) == true;

    /// <summary>
    /// Returns the highest epoch whose assignments the node has followed. It is 1 until a backup is restored.
    /// </summary>
    public long ReadEpoch() =>
        File.Exists(GetPath(EpochFile)) && long.TryParse(File.ReadAllBytes(GetPath(EpochFile)), out var epoch)
            ? epoch
            : 1;

    public void SaveEpoch(long epoch) => Write(EpochFile, Encoding.ASCII.GetBytes($"{epoch}"));

    /// <summary>
    /// Returns the ID that this machine had before it joined again as a new node; null if it never did. Its mesh
    /// interface, its ingress and its folder of secrets outlive the worker, and keep that ID in their names.
    /// </summary>
    public NodeId? FindFirstId() =>
        File.Exists(GetPath(FirstIdFile)) && RandomId.TryParse(File.ReadAllText(GetPath(FirstIdFile)), out var id)
            ? new NodeId(id)
            : null;

    public void SaveFirstId(NodeId id) => Write(FirstIdFile, Encoding.ASCII.GetBytes($"{id}"));

    private JoinResponse ReadResponse() =>
        JsonWithoutDefaults.Read<JoinResponse>(File.ReadAllBytes(GetPath(JoinResponseFile)));

    private string[] ReadKnownAuthorities() =>
        File.Exists(GetPath(AuthoritiesFile)) ? File.ReadAllLines(GetPath(AuthoritiesFile)) : [];

    private void SaveKnownAuthorities(string fingerprints)
    {
        var known = ReadKnownAuthorities();
        if (known.Union(fingerprints.Split(',')).ToList() is var all && all.Count > known.Length)
            Write(AuthoritiesFile, Encoding.ASCII.GetBytes(string.Join('\n', all)));
    }

    private static NodeCredentials CreateCredentials(JoinResponse response, string key)
    {
        var authorities = new X509Certificate2Collection();
        authorities.ImportFromPem(response.Authorities);
        var certificate = X509Certificate2.CreateFromPem(response.Certificate, key);
        return new NodeCredentials(
            response.NodeId,
            response.NodeName,
            response.ClusterId,
            certificate,
            authorities,
            response.Managers
        )
        {
            IssuedAt = response.IssuedAt,
        };
    }

    private ECDsa OpenOrMakeKey()
    {
        var key = ECDsa.Create(ECCurve.NamedCurves.nistP256);
        if (new FileInfo(GetPath(KeyFile)) is { Exists: true, Length: > 0 })
            key.ImportFromPem(File.ReadAllText(GetPath(KeyFile)));
        else
            Write(KeyFile, Encoding.ASCII.GetBytes(key.ExportPkcs8PrivateKeyPem()));
        return key;
    }

    private void Write(string name, byte[] bytes) => DurableFile.Write(GetPath(name), bytes);

    private string GetPath(string name) => System.IO.Path.Combine(Path, name);
}
