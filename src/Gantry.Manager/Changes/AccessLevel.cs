namespace Gantry.Manager.Changes;

/// <summary>The access level that a route requires. Each level includes those before it.</summary>
internal enum AccessLevel
{
    /// <summary>No authentication.</summary>
    Public,

    /// <summary>Any authenticated caller, for requests about their own account.</summary>
    Self,
    Read,

    /// <summary>Change stacks and services, run commands in containers.</summary>
    Write,

    /// <summary>Deploy containers with access to their node, change nodes and volumes.</summary>
    Operate,

    /// <summary>Change credentials and the cluster's settings.</summary>
    Admin,

    /// <summary>
    /// Use the worker link, for the node in the URL. No other caller may, and nodes may do nothing else.
    /// </summary>
    Node,
}
