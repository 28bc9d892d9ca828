namespace Gantry.Compose.Mapping;

/// <summary>The part of <see cref="ComposeKeyTable{T}"/> that does not depend on its type: its lists of keys.</summary>
internal interface IComposeKeyTable
{
    string Place { get; }

    IEnumerable<string> Keys { get; }

    /// <summary>Keys of the specification that are rejected by name.</summary>
    IEnumerable<string> Refused { get; }
}
