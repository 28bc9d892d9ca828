using Gantry.Manager.Features.Apps.Services;
using Gantry.Manager.Features.Apps.Stacks;
using Gantry.Manager.Features.Data.Backups;
using Gantry.Model.Api;
using Gantry.Model.Certificates;
using Gantry.Model.Conditions;
using Gantry.Model.Ingress;
using Gantry.Model.Services;
using Gantry.Model.Stacks;
using Gantry.Orchestration.Volumes;
using Gantry.Store;

namespace Gantry.Manager.Features.Observe.Status;

/// <summary>Summarizes a stack. Pure.</summary>
internal static class StackStatusMapper
{
    private const string Failing = "failing";

    public static StackStatus ToStatus(
        Snapshot state,
        Stack stack,
        IReadOnlyList<VolumeItem> volumes,
        List<BackupPlan> backups,
        DateTimeOffset now
    )
    {
        var services = state
            .GetServices(stack.Name)
            .Where(service => service.OneOffOf is null && !PreDeployJob.Matches(service.FileSpec));
        var item = StackItemMapper.ToItem(state, stack);
        return new StackStatus(
            stack.Name,
            item.State,
            [
                .. services.Select(service =>
                    ToStatus(state, service, now) with
                    {
                        BackupSchedule = backups.Find(plan => plan.Service!.Id == service.Id)?.Schedule,
                    }
                ),
            ],
            StackItemMapper.ListRevisions(state, stack.Name).FirstOrDefault(),
            volumes
                .SelectMany(volume => (DateTimeOffset?[])[volume.BackedUpAt, volume.DumpedAt])
                .Concat(
                    backups
                        .Where(plan => MountCoverage.GetSavedFolders(plan.Service!).Any())
                        .Select(plan => plan.Status.LastSuccessAt)
                )
                .Max(),
            [.. volumes.Where(volume => volume.LacksBackup && stack.Preview is null).Select(volume => volume.Name)]
        )
        {
            DisplayState = FormatState(state, item),
            InService = item.InService,
            Wanted = item.Wanted,
            Preview = stack.Preview,
            NextBackupAt = backups.Min(plan => plan.GetDueTime(now)),
        };
    }

    /// <summary>Whether each word is a part of the stack's name or of its state.</summary>
    public static bool Matches(Snapshot state, Stack stack, string[] words)
    {
        var others = Array.FindAll(words, word => !stack.Name.Contains(word, StringComparison.OrdinalIgnoreCase));
        if (others is [])
            return true;

        var text = FormatState(state, StackItemMapper.ToItem(state, stack));
        return Array.TrueForAll(others, word => text.Contains(word, StringComparison.OrdinalIgnoreCase));
    }

    /// <param name="saved">The volumes and host folders that a schedule saves.</param>
    /// <inheritdoc cref="StackStatus.NotSaved"/>
    public static List<string>? ListNotSaved(Snapshot state, Stack stack, HashSet<string> saved)
    {
        var names = state
            .GetServices(stack.Name)
            .Where(service => service is { IsRemoved: false, OneOffOf: null })
            .SelectMany(service =>
                MountCoverage
                    .GetWritten(service)
                    .Concat(MountCoverage.GetSavedFolders(service))
                    .Except(saved)
                    .Concat(MountCoverage.GetUnsavedFolders(service))
            )
            .Where(name => state.FindVolume(name)?.Spec.IsPersistent != false)
            .Distinct()
            .Order(StringComparer.Ordinal)
            .ToList();
        return names.Count > 0 && stack.Preview is null ? names : null;
    }

    private static ServiceStatus ToStatus(Snapshot state, Service service, DateTimeOffset now)
    {
        var item = ServiceItemMapper.ToItem(state, service);
        var urls =
            from route in service.Spec.Ingress
            from address in route.ListAddresses()
            select new ServiceUrl(
                address.Host,
                address.Prefix,
                GetCertificateState(state, route.Tls, address.Host, now)
            )
            {
                IsInMaintenance = route.Maintenance is not null,
            };
        return new ServiceStatus(
            item.Name,
            item.State,
            item.InService,
            item.Wanted,
            item.Image,
            service.Container.BuiltImage,
            item.Ports,
            [.. urls]
        )
        {
            DisplayState = FormatState(item),
        };
    }

    private static string FormatState(Snapshot state, StackItem stack) =>
        state
            .GetServices(stack.Name)
            .Any(service => service is { FailingRequests: not null, IsStopped: false, IsRemoved: false })
            ? Failing
            : stack.State;

    private static string FormatState(ServiceItem service)
    {
        if (service.InService == 0)
            return service.State == "degraded" ? "down" : service.State;

        return service.Conditions.Any(condition => condition.Type == ConditionType.RequestsFailing)
            ? Failing
            : service.State;
    }

    private static string? GetCertificateState(Snapshot state, string? tls, string? host, DateTimeOffset now)
    {
        if (tls is null)
            return null;
        if (tls == IngressTlsKeywords.Internal)
            return "internal";

        var certificate =
            tls == IngressTlsKeywords.Auto ? FindAcmeCertificate(state, host ?? "") : state.FindCertificate(tls);
        if (certificate is not { Version: > 0 })
            return certificate?.Problem is null ? "pending" : "failed";
        if (certificate.ValidUntil <= now)
            return "expired";
        return certificate.Directory is { } issuer && AcmeDirectories.IsStaging(issuer) ? "staging" : "valid";
    }

    private static StoredIngressCertificate? FindAcmeCertificate(Snapshot state, string host)
    {
        var own = state.FindCertificate(GeneratedIngressCertificateNames.GetAcmeName(host));
        var wildcard = state.FindCertificate(
            GeneratedIngressCertificateNames.GetAcmeName(GeneratedIngressCertificateNames.GetWildcard(host))
        );
        return own is not { Version: > 0 } && wildcard is { Version: > 0 } ? wildcard : own;
    }
}
