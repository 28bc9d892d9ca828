using System.Text.Json;
using System.Text.Json.Serialization;

namespace Gantry.Model.Users;

/// <summary>Writes a grant as text. One of a newer version is read as a role that allows nothing.</summary>
public sealed class RoleGrantConverter : JsonConverter<RoleGrant>
{
    public override RoleGrant Read(ref Utf8JsonReader reader, Type typeToConvert, JsonSerializerOptions options) =>
        RoleGrant.TryParse(reader.GetString() ?? "", out var grant) ? grant : new RoleGrant(Role.Unrecognized);

    public override void Write(Utf8JsonWriter writer, RoleGrant value, JsonSerializerOptions options) =>
        writer.WriteStringValue($"{value}");
}
