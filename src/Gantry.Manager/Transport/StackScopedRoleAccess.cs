namespace Gantry.Manager.Transport;

/// <summary>The access that callers with stack-scoped roles have to a route that covers several stacks.</summary>
internal enum StackScopedRoleAccess
{
    /// <summary>Nothing: it is about the whole cluster.</summary>
    None,

    /// <summary>They get an answer that contains only their stacks.</summary>
    Filtered,

    /// <summary>The same as others, if they have the role in any stack: it is needed for a deploy.</summary>
    Any,
}
