namespace Gantry.Model.Api;

/// <summary>Where the host names of a stack's routes point, as the manager resolves them.</summary>
public sealed record DomainReport(IReadOnlyList<DomainStatus> Domains);

/// <summary>One host name of a <see cref="DomainReport"/>.</summary>
/// <param name="State">
/// <c>points here</c>, <c>points elsewhere</c>, <c>no record</c>, or <c>unknown</c> if the name server has not answered.
/// </param>
/// <param name="OtherAddresses">Its addresses that are not known to be the cluster's. They may be those of a proxy in front of it.</param>
public sealed record DomainStatus(string Host, string State, IReadOnlyList<string> OtherAddresses)
{
    public const string Here = "points here";
    public const string Elsewhere = "points elsewhere";
    public const string NoRecord = "no record";
    public const string Unknown = "unknown";
}
