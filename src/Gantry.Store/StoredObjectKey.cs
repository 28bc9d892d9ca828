using System.Globalization;
using Gantry.Model.Ids;
using Gantry.Model.Secrets;
using Gantry.Store.Tables;

namespace Gantry.Store;

/// <summary>
/// Identifies one object in the store, of any kind: by a name or an id, and for revisions also a number.
/// </summary>
internal readonly record struct StoredObjectKey
{
    private StoredObjectKey(StoredObjectKind kind, string name, RandomId id, int number)
    {
        Kind = kind;
        Name = name;
        Id = id;
        Number = number;
    }

    public static StoredObjectKey Settings { get; } = FromName(StoredObjectKind.Settings, "cluster");

    public StoredObjectKind Kind { get; }

    /// <summary>Empty for kinds that are identified by id.</summary>
    public string Name { get; }

    public RandomId Id { get; }

    /// <summary>The number of a stack's or service's revision, or of a job's run; 0 otherwise.</summary>
    public int Number { get; }

    /// <summary>The object's name within its kind, for messages and backends.</summary>
    public string Text
    {
        get
        {
            var owner = Name.Length > 0 ? Name : Id.ToString();
            return Number == 0 ? owner : string.Create(CultureInfo.InvariantCulture, $"{owner}/{Number}");
        }
    }

    public static StoredObjectKey FromStack(string name) => FromName(StoredObjectKind.Stack, name);

    public static StoredObjectKey FromStackRevision(string stack, int number) =>
        FromName(StoredObjectKind.StackRevision, stack, number);

    public static StoredObjectKey FromId(ServiceId id) => new(StoredObjectKind.Service, "", id.Value, 0);

    public static StoredObjectKey FromRevision(ServiceId id, int number) =>
        new(StoredObjectKind.ServiceRevision, "", id.Value, number);

    public static StoredObjectKey FromId(TaskId id) => new(StoredObjectKind.Task, "", id.Value, 0);

    public static StoredObjectKey FromId(NodeId id) => new(StoredObjectKind.Node, "", id.Value, 0);

    public static StoredObjectKey FromId(JoinTokenId id) => new(StoredObjectKind.JoinToken, "", id.Value, 0);

    public static StoredObjectKey FromId(DeploymentId id) => new(StoredObjectKind.Deployment, "", id.Value, 0);

    public static StoredObjectKey FromNetwork(string name) => FromName(StoredObjectKind.Network, name);

    public static StoredObjectKey FromVolume(string name) => FromName(StoredObjectKind.Volume, name);

    /// <summary>The key of a node's inventory of images.</summary>
    public static StoredObjectKey FromImages(NodeId id) => new(StoredObjectKind.ImageInventory, "", id.Value, 0);

    public static StoredObjectKey FromSecret(SecretKind kind, string name, int version) =>
        FromName(StoredObjectKind.Secret, GetSecretOwner(kind, name), version);

    /// <summary>The part of a secret's or config's key that all its versions share.</summary>
    public static string GetSecretOwner(SecretKind kind, string name) => $"{kind}/{name}";

    public static StoredObjectKey FromRun(ServiceId id, int number) =>
        new(StoredObjectKind.JobRun, "", id.Value, number);

    public static StoredObjectKey FromId(CredentialId id) => new(StoredObjectKind.Credential, "", id.Value, 0);

    /// <param name="after">
    /// The revision number after which the seal begins. Padded, so that seals are ordered as text.
    /// </param>
    public static StoredObjectKey FromEventSeal(long after) =>
        FromName(StoredObjectKind.EventSeal, after.ToString("D19", CultureInfo.InvariantCulture));

    /// <summary>Returns the key of an object that is identified by its name alone.</summary>
    public static StoredObjectKey FromName<T>(string name) =>
        FromName(ObjectTypeRegistry.GetDescriptor<T>().Kind, name);

    public static StoredObjectKey FromObject(object entity) => ObjectTypeRegistry.GetDescriptor(entity).GetKey(entity);

    public bool Equals(StoredObjectKey other) =>
        Kind == other.Kind
        && Number == other.Number
        && Id == other.Id
        && string.Equals(Name, other.Name, StringComparison.Ordinal);

    // Transactions look up hundreds of thousands of keys per second, nearly all of them ids, which are already random.
    public override int GetHashCode() =>
        Name.Length > 0 ? HashCode.Combine(Kind, Name, Number) : Id.GetHashCode() ^ (((int)Kind << 24) + Number);

    public override string ToString() => $"{ObjectTypeRegistry.GetDescriptor(Kind).Name} '{Text}'";

    public static StoredObjectKey FromName(StoredObjectKind kind, string name, int number = 0) =>
        new(kind, name, default, number);
}
