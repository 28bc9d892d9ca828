using Gantry.Model.Api;
using Gantry.Model.Services;

namespace Gantry.Compose.Editing;

/// <summary>What a <see cref="StackEditRequest"/> writes into a compose file, and what that must do to its service.</summary>
/// <param name="Path">The keys of the value, from the top of the file.</param>
/// <param name="Value">YAML in one line.</param>
/// <param name="Description">The change as the message of a release.</param>
/// <param name="Undo">Gets the service after and before the edit, and returns the first without the intended change.</param>
internal sealed record ServiceEdit(
    string[] Path,
    string Value,
    string Description,
    Func<ServiceSpec, ServiceSpec, ServiceSpec> Undo
)
{
    /// <summary>Whether the value is added to a list.</summary>
    public bool IsItem { get; private init; }

    /// <returns>Null unless the request has exactly one change.</returns>
    public static ServiceEdit? FromRequest(StackEditRequest request) =>
        request switch
        {
            (var service, { } domain, null, null) => AddDomain(service, domain),
            (var service, null, { } schedule, null) => SetSchedule(service, schedule),
            (var service, null, null, { } secret) => AddSecret(service, secret),
            _ => null,
        };

    private static ServiceEdit AddDomain(string service, NewDomain domain)
    {
        var port = domain.Port is { } number ? $", port: {number}" : "";
        var tls = domain.Tls is { } name ? $", tls: {YamlTextEditor.Quote(name)}" : "";
        return new(
            ["services", service, "x-gantry", "ingress"],
            $"{{host: {YamlTextEditor.Quote(domain.Host)}{port}{tls}}}",
            $"Domain {domain.Host} for {service}",
            (after, _) => after with { Ingress = [.. after.Ingress.SkipLast(1)] }
        )
        {
            IsItem = true,
        };
    }

    private static ServiceEdit SetSchedule(string service, string schedule) =>
        new(
            ["services", service, "x-gantry", "backup", "schedule"],
            YamlTextEditor.Quote(schedule),
            $"Backup schedule {schedule} for {service}",
            (after, before) =>
                after with
                {
                    Backup = before.Backup is null ? null : after.Backup! with { Schedule = before.Backup.Schedule },
                }
        );

    private static ServiceEdit AddSecret(string service, NewSecret secret) =>
        new(
            secret.IsVariable
                ? ["services", service, "x-gantry", "secret_env", secret.Name]
                : ["services", service, "secrets"],
            YamlTextEditor.Quote(secret.Name),
            $"Secret {secret.Name} for {service}",
            (after, before) =>
                after with
                {
                    Container = after.Container with
                    {
                        Secrets = [.. after.Container.Secrets.Intersect(before.Container.Secrets)],
                    },
                }
        )
        {
            IsItem = !secret.IsVariable,
        };
}
