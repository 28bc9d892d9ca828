using System.Text;
using System.Text.Json;
using System.Text.Json.Serialization;
using Gantry.Model.Networks;

namespace Gantry.Wire;

/// <summary>
/// Serializes replicas as one string, <c>1=10.128.0.2 2=10.128.1.2</c>: there may be thousands, and every node of a
/// network is sent all of them.
/// </summary>
public sealed class ReplicaAddressesConverter : JsonConverter<IReadOnlyList<ReplicaAddress>>
{
    private const char EntrySeparator = ' ';
    private const char ValueSeparator = '=';

    /// <exception cref="JsonException">The text is not a valid list of replicas.</exception>
    public override IReadOnlyList<ReplicaAddress> Read(
        ref Utf8JsonReader reader,
        Type typeToConvert,
        JsonSerializerOptions options
    )
    {
        var text = reader.GetString() ?? "";
        if (text.Length == 0)
            return [];
        var replicas = new List<ReplicaAddress>();
        foreach (var part in text.AsSpan().Split(EntrySeparator))
        {
            var replica = text.AsSpan(part);
            var middle = replica.LastIndexOf(ValueSeparator);
            if (middle <= 0)
                throw new JsonException($"'{replica}' is not a valid replica: expected SLOT=ADDRESS.");
            replicas.Add(new ReplicaAddress(replica[..middle].ToString(), replica[(middle + 1)..].ToString()));
        }

        return replicas;
    }

    public override void Write(
        Utf8JsonWriter writer,
        IReadOnlyList<ReplicaAddress> value,
        JsonSerializerOptions options
    )
    {
        var text = new StringBuilder();
        foreach (var replica in value)
            text.Append(text.Length > 0 ? $"{EntrySeparator}" : "")
                .Append(replica.Slot)
                .Append(ValueSeparator)
                .Append(replica.Address);
        writer.WriteStringValue(text.ToString());
    }
}
