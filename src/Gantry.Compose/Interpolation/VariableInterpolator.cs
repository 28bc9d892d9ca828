using System.Text;

namespace Gantry.Compose.Interpolation;

/// <summary>Replaces variables in a text. Defaults and alternatives are evaluated only when they are used.</summary>
/// <param name="find">Returns null if the variable is not set.</param>
/// <param name="onMissing">Called for each variable that is not set and has no default.</param>
internal sealed class VariableInterpolator(Func<string, string?> find, Action<string> onMissing)
{
    private const int MaxDepth = 100;

    // Limits the size of one text. Without it, a megabyte of ${A} with a megabyte in A would fill the memory.
    private const int MaxLength = 2 * 1024 * 1024;

    /// <summary>Called for each variable that has no default, and is empty or not set.</summary>
    public Action<string>? OnBlank { get; init; }

    /// <summary>Characters that variables added to the last text, even if expanding it failed.</summary>
    public int Spent { get; private set; }

    /// <returns>The expanded text, or null if there is an error.</returns>
    public string? Expand(string text, out InterpolationError? error)
    {
        Spent = 0;
        return Expand(text, 1, out error);
    }

    /// <summary>Collects all variables that the text uses, including those in defaults.</summary>
    public static void CollectNames(string text, ISet<string> names, int depth = 1)
    {
        for (var i = text.IndexOf('$'); i >= 0 && i < text.Length && depth <= MaxDepth; i = text.IndexOf('$', i))
        {
            if (i + 1 < text.Length && text[i + 1] is '$')
            {
                i += 2;
            }
            else if (VariableReferenceParser.ReadAt(text, i, out var error) is { } reference)
            {
                names.Add(reference.Name);
                CollectNames(reference.Argument, names, depth + 1);
                i = reference.End;
            }
            else if (error is null)
            {
                i++;
            }
            else
            {
                // The text is rejected anyway. Continuing would search for the closing brace once for each open one.
                return;
            }
        }
    }

    private string? Expand(string text, int depth, out InterpolationError? error)
    {
        error =
            depth > MaxDepth
                ? new InterpolationError(false, $"Variable defaults are nested more than {MaxDepth} levels deep.")
                : null;
        if (error is not null)
            return null;

        var result = new StringBuilder();
        var from = 0;
        for (var i = text.IndexOf('$'); i >= 0; i = from < text.Length ? text.IndexOf('$', from) : -1)
        {
            result.Append(text, from, i - from);
            from = i + 1;
            if (from < text.Length && text[from] is '$')
            {
                from++;
            }
            else if (VariableReferenceParser.ReadAt(text, i, out error) is { } reference)
            {
                from = reference.End;
                if (ResolveValue(reference, depth, out error) is not { } value || !TryReserveLength(value, out error))
                    return null;
                result.Append(value);
                continue;
            }

            if (error is not null)
                return null;
            result.Append('$');
        }

        return result.Append(text, from, text.Length - from).ToString();
    }

    private bool TryReserveLength(string value, out InterpolationError? error)
    {
        Spent += value.Length;
        error =
            Spent > MaxLength
                ? new InterpolationError(
                    false,
                    $"After interpolation, the value is larger than {MaxLength / (1024 * 1024)} MiB."
                )
                : null;
        return error is null;
    }

    private string? ResolveValue(VariableReference reference, int depth, out InterpolationError? error)
    {
        error = null;
        var value = find(reference.Name);
        var isMissing = value is null || (value.Length == 0 && reference.EmptyIsMissing);
        switch (reference.Operator)
        {
            case ":-" or "-":
                return isMissing ? Expand(reference.Argument, depth + 1, out error) : value;
            case ":+" or "+":
                return isMissing ? "" : Expand(reference.Argument, depth + 1, out error);
            case ":?" or "?" when isMissing:
                var message = Expand(reference.Argument, depth + 1, out error);
                error ??= new InterpolationError(
                    true,
                    $"The required variable {reference.Name} is missing a value{(message is "" or null ? "." : $": {message}")}"
                );
                return null;
            default:
                return UseWithoutDefault(reference.Name, value);
        }
    }

    private string UseWithoutDefault(string name, string? value)
    {
        if (value is null)
            onMissing(name);
        if (string.IsNullOrEmpty(value))
            OnBlank?.Invoke(name);
        return value ?? "";
    }
}

/// <summary>Why the variables in a value could not be replaced.</summary>
/// <param name="IsRequired">True if a variable that the author marked as required is missing; false if the template
/// itself is invalid.</param>
/// <param name="MessageWithoutText">For a text that may be a password; null if the message does not quote it.</param>
internal sealed record InterpolationError(bool IsRequired, string Message, string? MessageWithoutText = null);

/// <summary>One <c>$NAME</c> or <c>${NAME:-…}</c> in a text.</summary>
/// <param name="Operator">Empty, or one of <c>:- - :? ? :+ +</c>.</param>
/// <param name="Argument">The text after the operator, which is itself a template.</param>
/// <param name="End">Index after the reference.</param>
internal readonly record struct VariableReference(string Name, string Operator, string Argument, int End)
{
    public bool EmptyIsMissing => Operator.StartsWith(':');
}
