using System.Text.Json.Serialization;

namespace Gantry.Model.Ids;

/// <summary>Identifies a session, token or access key.</summary>
[JsonConverter(typeof(EntityIdJsonConverter<CredentialId>))]
public readonly record struct CredentialId(RandomId Value) : IEntityId<CredentialId>
{
    public static CredentialId From(RandomId value) => new(value);

    public static CredentialId Parse(string text) => new(RandomId.Parse(text));

    public int CompareTo(CredentialId other) => Value.CompareTo(other.Value);

    public override string ToString() => Value.ToString();
}
