namespace Gantry.Manager.Changes;

/// <summary>
/// The result of changing a single object: a node, a registry login, the cluster. A closed set: the constructor is
/// private.
/// </summary>
internal abstract record ObjectChangeOutcome<T>
{
    private ObjectChangeOutcome() { }

    /// <param name="Item">
    /// The object's current state, or what was removed; for a dry run, the state that it would have.
    /// </param>
    public sealed record Succeeded(T Item) : ObjectChangeOutcome<T>;

    public sealed record NotFound(string Reason) : ObjectChangeOutcome<T>;

    /// <summary>The object has changed since the caller last read it.</summary>
    public sealed record PreconditionFailed(string Reason) : ObjectChangeOutcome<T>;

    /// <summary>A registry rejected a login, or cannot be reached.</summary>
    public sealed record LoginFailed(string Reason) : ObjectChangeOutcome<T>;

    public sealed record Rejected(string Reason) : ObjectChangeOutcome<T>;

    /// <summary>The change is possible, but this caller may not make it.</summary>
    public sealed record Forbidden(string Reason) : ObjectChangeOutcome<T>;
}
