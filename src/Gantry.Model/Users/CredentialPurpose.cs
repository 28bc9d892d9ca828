using System.Text.Json.Serialization;
using Gantry.Model.Json;

namespace Gantry.Model.Users;

/// <summary>What a credential was made for. That decides what ends it, and what it may create.</summary>
[JsonConverter(typeof(TolerantEnumConverter<CredentialPurpose>))]
public enum CredentialPurpose
{
    Unrecognized,

    /// <summary>A login in a browser. It ends with the password, and with the roles that its pages were built for.</summary>
    BrowserLogin,

    /// <summary>A login of the command line. It ends with the password.</summary>
    CliLogin,

    /// <summary>One job of a program. It is meant to expire, so it cannot create other credentials.</summary>
    Job,

    /// <summary>Lasting access for a program, such as CI. A condition warns before it expires.</summary>
    Automation,

    /// <summary>The built-in administrator on a client machine. Each use renews its lifetime.</summary>
    AdminClient,
}
