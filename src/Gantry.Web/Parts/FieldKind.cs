namespace Gantry.Web.Parts;

/// <summary>What a <see cref="Field"/> takes.</summary>
public enum FieldKind
{
    /// <summary>A name, an address or a list of them. Spaces around it are dropped.</summary>
    Name,

    /// <summary>Digits.</summary>
    Number,

    /// <summary>One line, exactly as it was typed.</summary>
    Value,

    /// <summary>A hidden value, which the browser must not fill in.</summary>
    Secret,

    /// <summary>The password that the user has now.</summary>
    Password,

    /// <summary>Several lines, exactly as they were typed or as a file has them.</summary>
    Text,
}
