namespace Gantry.Model.Backups;

/// <summary>
/// Identifies some recurring work on backups. Records store it as text, such as <c>cluster</c>, <c>shop_db:files</c>,
/// <c>drill/shop_db</c> or <c>repository/shop.1</c>.
/// </summary>
/// <param name="Target">
/// The full name of a service, <see cref="BackupStatus.Cluster"/>, or for maintenance a <see cref="BackupRepository.Name"/>.
/// </param>
/// <param name="IsRemainder">It is about the volumes that the service's own policy leaves to the default one.</param>
public sealed record BackupPlanId(BackupPlanKind Kind, string Target, bool IsRemainder = false)
{
    private const string RemainderSuffix = ":files";
    private const string BackupSubjectPrefix = "backup/";

    private static readonly BackupPlanKind[] PrefixedKinds =
    [
        BackupPlanKind.Drill,
        BackupPlanKind.Standby,
        BackupPlanKind.Maintenance,
    ];

    /// <summary>The backup of the cluster itself.</summary>
    public static BackupPlanId Cluster { get; } = new(BackupPlanKind.Backup, BackupStatus.Cluster);

    /// <summary>The backup by the service's own policy, or by the default one if it has none.</summary>
    public static BackupPlanId ForService(string fullName) => new(BackupPlanKind.Backup, fullName);

    public static BackupPlanId ForStandby(string fullName) => new(BackupPlanKind.Standby, fullName);

    public static BackupPlanId ForMaintenance(string repository) => new(BackupPlanKind.Maintenance, repository);

    /// <summary>Reads what <see cref="ToString"/> writes. Any other text is the backup of a service of that name.</summary>
    public static BackupPlanId Parse(string text)
    {
        var isRemainder = text.EndsWith(RemainderSuffix, StringComparison.Ordinal);
        var name = isRemainder ? text[..^RemainderSuffix.Length] : text;
        foreach (var kind in PrefixedKinds)
        {
            var prefix = GetPrefix(kind);
            if (name.StartsWith(prefix, StringComparison.Ordinal))
                return new BackupPlanId(kind, name[prefix.Length..], isRemainder);
        }

        return new BackupPlanId(BackupPlanKind.Backup, name, isRemainder);
    }

    /// <summary>Reads what <see cref="ToSubject"/> writes.</summary>
    public static BackupPlanId FromSubject(string subject)
    {
        var isBackup = subject.StartsWith(BackupSubjectPrefix, StringComparison.Ordinal);
        return Parse(isBackup ? subject[BackupSubjectPrefix.Length..] : subject);
    }

    /// <summary>Returns the drill of this backup.</summary>
    public BackupPlanId ToDrill() => this with { Kind = BackupPlanKind.Drill };

    /// <summary>Returns the backup that this drill restores.</summary>
    public BackupPlanId ToBackup() => this with { Kind = BackupPlanKind.Backup };

    /// <summary>Returns the same work for the volumes that the service's other policy covers.</summary>
    public BackupPlanId ToOtherPolicy() => this with { IsRemainder = !IsRemainder };

    /// <summary>Returns the <see cref="NodeOperations.NodeOperation.Subject"/> of its runs.</summary>
    public string ToSubject() => Kind == BackupPlanKind.Backup ? $"{BackupSubjectPrefix}{this}" : ToString();

    public override string ToString() => $"{GetPrefix(Kind)}{Target}{(IsRemainder ? RemainderSuffix : "")}";

    private static string GetPrefix(BackupPlanKind kind) =>
        kind switch
        {
            BackupPlanKind.Backup => "",
            BackupPlanKind.Drill => "drill/",
            BackupPlanKind.Standby => "standby/",
            BackupPlanKind.Maintenance => "repository/",
            _ => throw new ArgumentOutOfRangeException(nameof(kind), kind, "No such kind."),
        };
}
