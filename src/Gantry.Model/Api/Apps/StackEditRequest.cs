namespace Gantry.Model.Api;

/// <summary>Body of <c>POST /v1/stacks/{name}/edits</c>: one change of a service in the stack's compose files.</summary>
/// <param name="Service">Its name in the compose file.</param>
/// <param name="Domain">Is added to <c>x-gantry.ingress</c>.</param>
/// <param name="BackupSchedule">Becomes <c>x-gantry.backup.schedule</c>.</param>
/// <param name="Secret">Is given to the service, and declared as a stored secret unless the files declare it.</param>
public sealed record StackEditRequest(
    string Service,
    NewDomain? Domain = null,
    string? BackupSchedule = null,
    NewSecret? Secret = null
);

/// <summary>A host name that a service is to answer.</summary>
/// <param name="Port">In the container; null if the service has only one.</param>
/// <param name="Tls">As in the compose file, for example <c>auto</c>; null for plain HTTP.</param>
public sealed record NewDomain(string Host, int? Port = null, string? Tls = null);

/// <summary>A secret that a service is to get.</summary>
/// <param name="Name">Its key in the compose file.</param>
/// <param name="IsVariable">The service gets it as a variable of that name, instead of a file in <c>/run/secrets</c>.</param>
public sealed record NewSecret(string Name, bool IsVariable = false);
