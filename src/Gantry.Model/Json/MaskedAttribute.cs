namespace Gantry.Model.Json;

/// <summary>Says that a text, or each text of a list or a map, can have a secret, and how it is hidden from viewers.</summary>
[AttributeUsage(AttributeTargets.Property)]
public sealed class MaskedAttribute(MaskRule rule = MaskRule.KnownValues) : Attribute
{
    public MaskRule Rule => rule;

    /// <summary>Whether it can have what a container has printed. It is hidden once its stack is removed, whose values are then unknown.</summary>
    public bool QuotesContainer { get; init; }
}

/// <summary>What a caller who may only read sees of a text.</summary>
public enum MaskRule
{
    /// <summary>All but the values of variables. A single word, number or time stays, because clients parse those.</summary>
    KnownValues,

    /// <summary>All but the values of variables.</summary>
    Message,

    /// <summary>Nothing.</summary>
    Always,

    /// <summary>All of it.</summary>
    Never,

    /// <summary>The lines that the compose files have as they are, and that therefore come from no variable.</summary>
    UnlessLiteral,

    /// <summary>A line of a comparison, without its values if they are commands or were shortened.</summary>
    Change,

    /// <summary>The content of a config, as base64.</summary>
    File,
}
