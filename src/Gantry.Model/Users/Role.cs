using System.Text.Json.Serialization;
using Gantry.Model.Json;

namespace Gantry.Model.Users;

/// <summary>A level of permissions. Each role includes those before it.</summary>
[JsonConverter(typeof(TolerantEnumConverter<Role>))]
public enum Role
{
    Unrecognized,

    /// <summary>See resources and logs, but not the values of secrets and variables.</summary>
    Viewer,

    /// <summary>Change stacks, services, jobs and secrets, and run commands in containers.</summary>
    Deployer,

    /// <summary>Deploy containers with access to their node, and manage nodes and volumes.</summary>
    Operator,

    /// <summary>Manage users, credentials and settings of the cluster.</summary>
    Admin,
}
