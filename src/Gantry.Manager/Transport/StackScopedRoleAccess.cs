namespace Gantry.Manager.Transport;

/// <summary>The access that callers with stack-scoped roles have to a route that covers several stacks.</summary>
internal enum StackScopedRoleAccess
{
    /// <summary>No access: the route concerns the whole cluster.</summary>
    None,

    /// <summary>The response contains only the caller's stacks.</summary>
    Filtered,

    /// <summary>The required role in any stack grants access, because deploys need the route, or it checks the stack itself.</summary>
    Any,
}
