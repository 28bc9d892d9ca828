using System.Globalization;
using Gantry.Manager.State.Tables;
using Gantry.Model.Ids;
using Gantry.Model.Secrets;

namespace Gantry.Manager.State;

/// <summary>Identifies one object in the store, of any kind: by a name or an id, and for revisions also a number.</summary>
internal readonly record struct StoredObjectKey
{
    private StoredObjectKey(StoredObjectKind kind, string name, RandomId id, int number)
    {
        Kind = kind;
        Name = name;
        Id = id;
        Number = number;
    }

    public static StoredObjectKey Settings { get; } = Named(StoredObjectKind.Settings, "cluster");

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

    public static StoredObjectKey OfStack(string name) => Named(StoredObjectKind.Stack, name);

    public static StoredObjectKey OfStackRevision(string stack, int number) => Named(StoredObjectKind.StackRevision, stack, number);

    public static StoredObjectKey Of(ServiceId id) => new(StoredObjectKind.Service, "", id.Value, 0);

    public static StoredObjectKey OfRevision(ServiceId id, int number) => new(StoredObjectKind.ServiceRevision, "", id.Value, number);

    public static StoredObjectKey Of(TaskId id) => new(StoredObjectKind.Task, "", id.Value, 0);

    public static StoredObjectKey Of(NodeId id) => new(StoredObjectKind.Node, "", id.Value, 0);

    public static StoredObjectKey Of(JoinTokenId id) => new(StoredObjectKind.JoinToken, "", id.Value, 0);

    public static StoredObjectKey Of(DeploymentId id) => new(StoredObjectKind.Deployment, "", id.Value, 0);

    public static StoredObjectKey OfNetwork(string name) => Named(StoredObjectKind.Network, name);

    public static StoredObjectKey OfVolume(string name) => Named(StoredObjectKind.Volume, name);

    /// <summary>The key of a node's inventory of images.</summary>
    public static StoredObjectKey OfImages(NodeId id) => new(StoredObjectKind.ImageInventory, "", id.Value, 0);

    public static StoredObjectKey OfSecret(SecretKind kind, string name, int version) => Named(StoredObjectKind.Secret, OwnerOf(kind, name), version);

    /// <summary>The part of a secret's or config's key that all its versions share.</summary>
    public static string OwnerOf(SecretKind kind, string name) => $"{kind}/{name}";

    public static StoredObjectKey OfRun(ServiceId id, int number) => new(StoredObjectKind.JobRun, "", id.Value, number);

    public static StoredObjectKey OfRegistry(string host) => Named(StoredObjectKind.Registry, host);

    public static StoredObjectKey OfCertificate(string name) => Named(StoredObjectKind.Certificate, name);

    public static StoredObjectKey OfUser(string name) => Named(StoredObjectKind.User, name);

    public static StoredObjectKey OfUserGroup(string name) => Named(StoredObjectKind.UserGroup, name);

    public static StoredObjectKey Of(CredentialId id) => new(StoredObjectKind.Credential, "", id.Value, 0);

    /// <param name="after">The revision number after which the seal begins. Padded, so that seals are ordered as text.</param>
    public static StoredObjectKey OfEventSeal(long after) => Named(StoredObjectKind.EventSeal, after.ToString("D19", CultureInfo.InvariantCulture));

    public static StoredObjectKey OfObject(object entity) => ObjectTypeRegistry.Of(entity).KeyOf(entity);

    public bool Equals(StoredObjectKey other) =>
        Kind == other.Kind && Number == other.Number && Id == other.Id && string.Equals(Name, other.Name, StringComparison.Ordinal);

    // Transactions look up hundreds of thousands of keys per second, nearly all of them ids, which are already random.
    public override int GetHashCode() =>
        Name.Length > 0 ? HashCode.Combine(Kind, Name, Number) : Id.GetHashCode() ^ (((int)Kind << 24) + Number);

    public override string ToString() => $"{ObjectTypeRegistry.Of(Kind).Name} '{Text}'";

    public static StoredObjectKey Named(StoredObjectKind kind, string name, int number = 0) => new(kind, name, default, number);
}
