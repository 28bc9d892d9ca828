namespace Gantry.Web.Client;

/// <summary>Moments as the reader's clock shows them.</summary>
public static class LocalTimeFormatter
{
    extension(TimeProvider time)
    {
        public DateTimeOffset ToLocal(DateTimeOffset moment) => TimeZoneInfo.ConvertTime(moment, time.LocalTimeZone);
    }
}
