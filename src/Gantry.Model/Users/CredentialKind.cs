using System.Text.Json.Serialization;
using Gantry.Model.Json;

namespace Gantry.Model.Users;

/// <summary>The kind of credential that a user authenticates with.</summary>
[JsonConverter(typeof(TolerantEnumConverter<CredentialKind>))]
public enum CredentialKind
{
    Unrecognized,

    /// <summary>A browser that has logged in. Sent as a cookie.</summary>
    Session,

    /// <summary>Sent as <c>Authorization: Bearer TOKEN</c>.</summary>
    Token,

    /// <summary>Signs requests, and is never sent itself.</summary>
    AccessKey,
}
