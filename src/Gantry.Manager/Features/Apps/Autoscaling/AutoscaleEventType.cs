namespace Gantry.Manager.Features.Apps.Autoscaling;

/// <summary>The types of the events that autoscaling records.</summary>
internal static class AutoscaleEventType
{
    public const string Scaled = "service.autoscaled";
}
