using Gantry.Model.Api;
using Gantry.Model.Ids;
using Gantry.Model.Services;

namespace Gantry.Web.Client;

/// <summary>
/// A <see cref="ServiceItem"/> without its specification, which takes a browser a quarter of a second to initialize.
/// </summary>
public sealed record ServiceSummary(
    ServiceId Id,
    string Stack,
    string Name,
    string FullName,
    string State,
    ServiceMode Mode,
    string Image,
    int Wanted,
    int InService,
    int Revision,
    IReadOnlyList<string> Ports,
    string? Blocked
);
