namespace Gantry.Model.Services;

/// <summary>The kind of a placeholder in a secret or config template.</summary>
public enum TemplatePlaceholderKind
{
    /// <summary>Anything else that Go's templates have.</summary>
    Unsupported,

    /// <summary>Braces that are never closed.</summary>
    Unclosed,

    /// <summary>A field of the task, service or node: see <see cref="SwarmPlaceholderExpander.Fields"/>.</summary>
    Field,

    /// <summary>A label of the service.</summary>
    Label,

    /// <summary>All labels of the service.</summary>
    Labels,

    /// <summary><c>env "NAME"</c>: a variable of the container; empty when it has none.</summary>
    Variable,

    /// <summary>
    /// <c>secret "TARGET"</c>: the value of another secret of the container, by its target. It is not expanded.
    /// </summary>
    Secret,

    /// <summary><c>config "TARGET"</c>: like <see cref="Secret"/>.</summary>
    Config,

    /// <summary>Text in quotes, for example to write braces; or a comment, which is empty.</summary>
    Text,

    If,

    /// <summary><c>else</c>, or <c>else if</c> with a condition.</summary>
    Else,

    End,
}
