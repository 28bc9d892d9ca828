using System.Text.Json;
using System.Text.Json.Serialization;
using Gantry.Manager.Crypto;
using Gantry.Manager.Features.Access.SingleSignOn;
using Gantry.Manager.Features.Apps.Ingress;
using Gantry.Model.Ids;
using Gantry.Model.Managers;
using Gantry.Nodes.Settings;

namespace Gantry.Nodes.Managers;

/// <summary>
/// The options that must not change when another manager leads. A leader sets those that it was started with, and
/// inherits the others. They are in the key folder, because all managers share it, and it may hold a client secret.
/// </summary>
internal sealed record SharedOptions(OwnedOption<AcmeSettings>? Acme = null, OwnedOption<OidcSettings>? Oidc = null)
{
    private const string FileName = "options.json";

    public static bool Exists(EncryptionKeyStore keys) => keys.Read(FileName) is not null;

    /// <param name="group">Null for a single manager.</param>
    public static SharedOptions Read(EncryptionKeyStore keys, ManagerGroup? group)
    {
        if (keys.Read(FileName) is { } text)
            return JsonSerializer.Deserialize(text, SharedOptionsJsonContext.Default.SharedOptions)!;
        return group?.Acme is { } first
            ? new SharedOptions(
                new OwnedOption<AcmeSettings>(
                    new AcmeSettings(new Uri(first.Directory), first.Email, first.Roots),
                    Owner: null
                )
            )
            : new SharedOptions();
    }

    /// <summary>Returns what a node tells the leader about its options. The values stay on the node.</summary>
    public static Dictionary<string, string> Describe(ServerSettings settings)
    {
        var hashes = new SharedOptions().WithOwn(settings, default).ComputeHashes();
        if (settings.SecretsPassphrase is not null)
            hashes[SharedOption.Passphrase] = "";
        return hashes;
    }

    /// <summary>Returns the options under a leader with these settings. Only its owner turns an option off by omitting it.</summary>
    public SharedOptions WithOwn(ServerSettings settings, NodeId leader)
    {
        var acme = settings.Acme == new AcmeSettings(AcmeSettings.LetsEncrypt) ? null : settings.Acme;
        return new SharedOptions(Select(acme, Acme, leader), Select(settings.Oidc, Oidc, leader));
    }

    /// <summary>Lists the options that would change if this node led.</summary>
    /// <param name="own">As <see cref="Describe"/> returns them on that node.</param>
    public IEnumerable<string> FindDifferences(NodeId node, IReadOnlyDictionary<string, string> own, bool hasPassphrase)
    {
        var hashes = ComputeHashes();
        if (Differs(SharedOption.Acme, Acme?.Owner))
            yield return SharedOption.Acme;
        if (Differs(SharedOption.Oidc, Oidc?.Owner))
            yield return SharedOption.Oidc;
        if (own.ContainsKey(SharedOption.Passphrase) && !hasPassphrase)
            yield return SharedOption.Passphrase;

        bool Differs(string name, NodeId? owner) =>
            own.TryGetValue(name, out var hash) ? hash != hashes.GetValueOrDefault(name) : owner == node;
    }

    /// <summary>Writes nothing if the folder has these options already.</summary>
    public void Save(EncryptionKeyStore keys)
    {
        var text = JsonSerializer.Serialize(this, SharedOptionsJsonContext.Default.SharedOptions);
        if (text != keys.Read(FileName))
            keys.Write(FileName, text);
    }

    private static OwnedOption<T>? Select<T>(T? own, OwnedOption<T>? inherited, NodeId leader)
        where T : class
    {
        if (own is not null)
            return new OwnedOption<T>(own, leader);
        return inherited?.Owner == leader ? null : inherited;
    }

    private Dictionary<string, string> ComputeHashes()
    {
        var json = SharedOptionsJsonContext.Default;
        var hashes = new Dictionary<string, string>();
        if (Acme is not null)
            hashes[SharedOption.Acme] = StableHash.ComputeSha256Hex(
                JsonSerializer.Serialize(Acme.Value, json.AcmeSettings)
            );
        if (Oidc is not null)
            hashes[SharedOption.Oidc] = StableHash.ComputeSha256Hex(
                JsonSerializer.Serialize(Oidc.Value, json.OidcSettings)
            );
        return hashes;
    }
}

/// <param name="Owner">The last leader that was started with it; null if that is unknown.</param>
internal sealed record OwnedOption<T>(T Value, NodeId? Owner);

/// <summary>Omits what is not set, so that a new optional member keeps the hashes of an older version.</summary>
[JsonSourceGenerationOptions(DefaultIgnoreCondition = JsonIgnoreCondition.WhenWritingDefault)]
[JsonSerializable(typeof(SharedOptions))]
internal sealed partial class SharedOptionsJsonContext : JsonSerializerContext;
